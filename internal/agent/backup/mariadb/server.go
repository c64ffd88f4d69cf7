// Package mariadb backs up a MariaDB or MySQL server and records checksums of its tables as of the
// backup. It also starts a throw-away server from a backup, and copies tables from there into a
// running server. A dialect holds what differs between the two.
package mariadb

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/net/flavor"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/internal/text/input"
)

// Account says how to log in to the server on this machine.
type Account struct {
	Socket, User, PasswordFile string
	Called                     flavor.Flavor // what messages call a server that does not answer; "" is MariaDB

	AdminPort func() *AdminPort // may be nil, or return nil
}

// Name returns what messages call a server that does not answer.
func (a Account) Name() flavor.Flavor { return cmp.Or(a.Called, flavor.MariaDB) }

// ErrDown says that no server listens on the socket.
var ErrDown = errors.New("not running")

// A Conn is one session.
type Conn struct {
	spareEngine string // see chooseEngine

	conn *sqlconn.Conn

	login   sqlconn.Login
	account Account // of a live server

	version flavor.Version
	dialect dialect
	sql     phrases
}

// Version returns the server's flavor and release.
func (c *Conn) Version() flavor.Version { return c.version }

func (a Account) password() (string, error) {
	if a.PasswordFile == "" {
		return "", nil
	}

	password, err := input.ReadPassword(a.PasswordFile)
	if err != nil {
		return "", fmt.Errorf("read password_file: %w", err)
	}

	return password, nil
}

// connectAtSocket logs in at the server's socket. The error may be ErrDown.
func (a Account) connectAtSocket(ctx context.Context) (*Conn, error) {
	password, err := a.password()
	if err != nil {
		return nil, err
	}

	c, err := connect(ctx, a.Socket, a.User, password)
	switch {
	case errors.Is(err, unix.ENOENT), errors.Is(err, unix.ECONNREFUSED):
		return nil, fmt.Errorf("%s is %w at %s", a.Name(), ErrDown, a.Socket)
	case sqlconn.IsError(err, sqlconn.CodeTooManyConnections):
		return nil, fmt.Errorf("log in to %s: %w: close some, or raise max_connections", a.Name(), err)
	case sqlconn.IsServerError(err):
		return nil, fmt.Errorf("log in to %s: %w: check user and password_file", a.Name(), err)
	case err != nil:
		return nil, fmt.Errorf("log in to %s at %s: %w", a.Name(), a.Socket, err)
	}

	return c, nil
}

func connect(ctx context.Context, socket, user, password string) (*Conn, error) {
	return dial(ctx, sqlconn.Login{Network: "unix", Address: socket, User: user, Password: password})
}

func dial(ctx context.Context, l sqlconn.Login) (*Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()

	conn, err := sqlconn.Dial(ctx, l, sqlconn.Options{ServerPacketLimit: true})
	if err != nil {
		return nil, err
	}

	c := &Conn{conn: conn, login: l}
	if err := c.greet(ctx); err != nil {
		c.Close()
		return nil, err
	}

	return c, nil
}

// greet chooses the dialect, and sets up the session.
func (c *Conn) greet(ctx context.Context) error {
	r, err := c.row(ctx, "SELECT @@version version LIMIT 1") // the limit overrides sql_select_limit
	if err == nil {
		c.version, err = flavor.Parse(r["version"])
	}

	if err = cmp.Or(err, c.version.CheckMySQL()); err != nil {
		return err
	}

	c.dialect = dialectOf(c.version)
	c.sql = c.dialect.phrases()

	// At a lower level, MariaDB 11.8 reports false duplicates of a key WITHOUT OVERLAPS in a partitioned table.
	return c.exec(ctx, c.sql.session, "SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ")
}

// Close ends the session.
func (c *Conn) Close() error { return c.conn.Close() }

func (c *Conn) exec(ctx context.Context, statements ...string) error {
	for _, s := range statements {
		if err := c.conn.Exec(ctx, s); err != nil {
			return err
		}
	}
	return nil
}

// rows runs a query and returns its rows, with the names of the columns in lower case. NULL is "".
func (c *Conn) rows(ctx context.Context, query string) (all []sqlconn.Row, err error) {
	err = c.conn.EachRaw(ctx, query, func(columns []string, values []sql.RawBytes) error {
		r := sqlconn.Row{}
		for i, name := range columns {
			r[strings.ToLower(name)] = string(values[i])
		}
		all = append(all, r)
		return nil
	})

	return all, err
}

// row runs a query and returns its first row, or nil if there is none.
func (c *Conn) row(ctx context.Context, query string) (sqlconn.Row, error) {
	all, err := c.rows(ctx, query)
	if len(all) == 0 {
		return nil, err
	}
	return all[0], err
}
