package mariadb

import (
	"context"
	"fmt"
	"net/netip"
	"os"
)

// An AdminPort is a way into a server of drover mariadb that does not count against max_connections.
type AdminPort struct {
	Socket         string // of the same server
	Address        netip.AddrPort
	User, Password string
}

// A login says where and as whom to connect.
type login struct{ network, address, user, password string }

// adminLogin returns the login for the admin port, if the account's server has one.
func (a Account) adminLogin() (login, bool) {
	if a.AdminPort == nil {
		return login{}, false
	}
	p := a.AdminPort()
	if p == nil {
		return login{}, false
	}
	ours, _ := os.Stat(a.Socket) // a missing socket equals none
	theirs, _ := os.Stat(p.Socket)
	return login{"tcp", p.Address.String(), p.User, p.Password}, os.SameFile(ours, theirs)
}

// ConnectToRead is Connect for a backup: while clients use up max_connections, it logs in at the admin port. A restore can't
// use that session, because its client programs need the socket.
func (a Account) ConnectToRead(ctx context.Context) (*Conn, error) {
	c, full := a.Connect(ctx)
	if !isError(full, tooManyConnections) {
		return c, full
	}
	l, ok := a.adminLogin()
	if !ok {
		return nil, full
	}
	c, err := l.connect(ctx)
	if err != nil {
		return nil, fmt.Errorf("%w; at the admin port: %w", full, err)
	}
	return c, nil
}
