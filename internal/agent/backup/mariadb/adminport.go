package mariadb

import (
	"context"
	"fmt"
	"net/netip"
	"os"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// An AdminPort is a way into a server of drover mariadb that does not count against max_connections.
type AdminPort struct {
	Socket         string // of the same server
	Address        netip.AddrPort
	User, Password string
}

// adminLogin returns the login for the admin port, if the account's server has one.
func (a Account) adminLogin() (sqlconn.Login, bool) {
	if a.AdminPort == nil {
		return sqlconn.Login{}, false
	}

	p := a.AdminPort()
	if p == nil {
		return sqlconn.Login{}, false
	}

	ours, _ := os.Stat(a.Socket) // a missing socket equals none
	theirs, _ := os.Stat(p.Socket)
	return sqlconn.Login{Network: "tcp", Address: p.Address.String(), User: p.User, Password: p.Password}, os.SameFile(ours, theirs)
}

// ConnectToRead is Connect for a backup: while clients use up max_connections, it logs in at the
// admin port. A restore can't use that session, because its client programs need the socket.
func (a Account) ConnectToRead(ctx context.Context) (*Conn, error) {
	c, full := a.Connect(ctx)
	if !sqlconn.IsError(full, sqlconn.CodeTooManyConnections) {
		return c, full
	}

	l, ok := a.adminLogin()
	if !ok {
		return nil, full
	}

	c, err := dial(ctx, l)
	if err != nil {
		return nil, fmt.Errorf("%w; at the admin port: %w", full, err)
	}

	return c, nil
}
