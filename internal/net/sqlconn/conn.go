// Package sqlconn connects to MariaDB and MySQL: it logs in, reads rows, classifies errors and quotes names.
//
// It sets no timeouts and no session variables. Those differ between a failover and a backup, and are the caller's.
package sqlconn

import (
	"context"
	"database/sql"
	"errors"

	"github.com/go-sql-driver/mysql"
)

// A Login says where and as whom to connect.
type Login struct {
	Network  string // "unix", or "tcp", which uses TLS if the server offers it
	Address  string
	User     string
	Password string
}

// Options are the features of the driver that a caller can turn on.
type Options struct {
	// MultiStatements allows several statements in one request. The client then fills in the arguments, because a
	// server can't prepare such a request.
	MultiStatements bool

	// ServerPacketLimit limits requests to the server's max_allowed_packet, instead of the driver's default. It costs
	// a query at the login.
	ServerPacketLimit bool
}

// OpenPool returns a pool that connects on demand, and reconnects after a failure.
func OpenPool(login Login, options Options) (*sql.DB, error) {
	config := mysql.NewConfig()
	config.Net = login.Network
	config.Addr = login.Address
	config.User = login.User
	config.Passwd = login.Password
	config.Logger = &mysql.NopLogger{}
	config.MultiStatements = options.MultiStatements
	config.InterpolateParams = options.MultiStatements

	if login.Network == "tcp" {
		config.TLSConfig = "preferred"
	}
	if options.ServerPacketLimit {
		config.MaxAllowedPacket = 0
	}

	connector, err := mysql.NewConnector(config)
	if err != nil {
		return nil, err
	}
	return sql.OpenDB(connector), nil
}

// A Conn is one connection, which runs one request at a time. It never reconnects: locks, snapshots and session
// variables end with a connection, and so must the work that relies on them.
type Conn struct {
	pool *sql.DB
	conn *sql.Conn
}

// Dial logs in. The connection outlives ctx.
func Dial(ctx context.Context, login Login, options Options) (*Conn, error) {
	pool, err := OpenPool(login, options)
	if err != nil {
		return nil, err
	}

	conn, err := pool.Conn(ctx)
	if err != nil {
		pool.Close()
		return nil, err
	}

	return &Conn{pool: pool, conn: conn}, nil
}

// Close ends the connection.
func (c *Conn) Close() error {
	return errors.Join(c.conn.Close(), c.pool.Close())
}

// Ping returns an error unless the server answers.
func (c *Conn) Ping(ctx context.Context) error {
	return c.conn.PingContext(ctx)
}

// Exec runs a request, and discards its rows.
func (c *Conn) Exec(ctx context.Context, statements string, args ...any) error {
	_, err := c.conn.ExecContext(ctx, statements, args...)
	return err
}
