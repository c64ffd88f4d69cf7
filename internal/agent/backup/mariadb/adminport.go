package mariadb

import (
	"context"
	"fmt"
	"net"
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

// Connect logs in: at the socket, or at the admin port while clients use up max_connections. The error may be ErrDown.
func (a Account) Connect(ctx context.Context) (*Conn, error) {
	c, err := a.connectAtSocket(ctx)
	if sqlconn.IsError(err, sqlconn.CodeTooManyConnections) {
		c, err = a.connectAtAdminPort(ctx, err)
	}
	if err != nil {
		return nil, err
	}

	c.account = a
	return c, nil
}

// spareLogin returns a login that has room for one more session. c may have taken the last one at the socket.
func (c *Conn) spareLogin(ctx context.Context) sqlconn.Login {
	second, err := c.account.Connect(ctx)
	if err != nil {
		return c.login // The caller's own login reports the error.
	}
	defer second.Close()

	return second.login
}

func (a Account) connectAtAdminPort(ctx context.Context, full error) (*Conn, error) {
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

// clientArguments returns the arguments with which a client program logs in, all but the password.
func clientArguments(l sqlconn.Login) []string {
	if host, port, err := net.SplitHostPort(l.Address); l.Network == "tcp" && err == nil {
		return []string{"--protocol=tcp", "--host=" + host, "--port=" + port, "--user=" + l.User}
	}
	return []string{"--host=localhost", "--socket=" + l.Address, "--user=" + l.User}
}
