// Package mariadb backs up a MariaDB or MySQL server and records checksums of its tables as of the backup. It also starts a
// throw-away server from a backup, and copies tables from there into a running server. A dialect holds what differs between the two.
package mariadb

import (
	"cmp"
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/go-sql-driver/mysql"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/net/flavor"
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

	db   *sql.DB
	conn *sql.Conn

	socket, user, password string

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

// Connect logs in. The error may be ErrDown.
func (a Account) Connect(ctx context.Context) (*Conn, error) {
	password, err := a.password()
	if err != nil {
		return nil, err
	}
	c, err := connect(ctx, a.Socket, a.User, password)
	switch {
	case errors.Is(err, unix.ENOENT), errors.Is(err, unix.ECONNREFUSED):
		return nil, fmt.Errorf("%s is %w at %s", a.Name(), ErrDown, a.Socket)
	case isError(err, tooManyConnections):
		return nil, fmt.Errorf("log in to %s: %w: close some, or raise max_connections", a.Name(), err)
	case refused(err):
		return nil, fmt.Errorf("log in to %s: %w: check user and password_file", a.Name(), err)
	case err != nil:
		return nil, fmt.Errorf("log in to %s at %s: %w", a.Name(), a.Socket, err)
	}
	return c, nil
}

func connect(ctx context.Context, socket, user, password string) (*Conn, error) {
	return login{"unix", socket, user, password}.connect(ctx)
}

func (l login) connect(ctx context.Context) (*Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	config := mysql.NewConfig()
	config.Net, config.Addr, config.User, config.Passwd = l.network, l.address, l.user, l.password
	if l.network == "tcp" {
		config.TLSConfig = "preferred"
	}
	config.Logger, config.MaxAllowedPacket = &mysql.NopLogger{}, 0 // 0 asks the server
	connector, err := mysql.NewConnector(config)
	if err != nil {
		return nil, err
	}
	c := &Conn{db: sql.OpenDB(connector), socket: l.address, user: l.user, password: l.password}
	if c.conn, err = c.db.Conn(ctx); err != nil {
		c.db.Close()
		return nil, err
	}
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
	return c.exec(ctx, c.sql.session)
}

// Close ends the session.
func (c *Conn) Close() error { return errors.Join(c.conn.Close(), c.db.Close()) }

// Lost reports whether err means that the connection to the server is gone.
func Lost(err error) bool {
	return errors.Is(err, driver.ErrBadConn) || errors.Is(err, mysql.ErrInvalidConn)
}

// refused reports whether err is an error response from the server, as opposed to a failure of the connection.
func refused(err error) bool {
	_, is := errors.AsType[*mysql.MySQLError](err)
	return is
}

// The numbers of the server's errors, in both dialects.
const (
	tooManyConnections = 1040
	cantDrop           = 1091
	noSuchTable        = 1146
	lockWaitTimeout    = 1205
	deadlock           = 1213
)

// isError reports whether err is an error response with one of the numbers.
func isError(err error, numbers ...uint16) bool {
	e, is := errors.AsType[*mysql.MySQLError](err)
	return is && slices.Contains(numbers, e.Number)
}

func (c *Conn) exec(ctx context.Context, statements ...string) error {
	for _, s := range statements {
		if _, err := c.conn.ExecContext(ctx, s); err != nil {
			return err
		}
	}
	return nil
}

// each runs a query and calls the callback use for each row. An SQL NULL is passed as nil.
func (c *Conn) each(ctx context.Context, query string, use func(columns []string, values []sql.RawBytes) error) error {
	rows, err := c.conn.QueryContext(ctx, query)
	if err != nil {
		return err
	}
	defer rows.Close()
	columns, err := rows.Columns()
	if err != nil {
		return err
	}
	values, pointers := make([]sql.RawBytes, len(columns)), make([]any, len(columns))
	for i := range values {
		pointers[i] = &values[i]
	}
	for rows.Next() {
		if err := rows.Scan(pointers...); err != nil {
			return err
		}
		if err := use(columns, values); err != nil {
			return err
		}
	}
	return rows.Err()
}

// A row has values by the lower-case name of their column. NULL is "".
type row map[string]string

func (r row) number(column string) int64 {
	n, _ := strconv.ParseInt(r[column], 10, 64) // NULL is 0
	return n
}

func (c *Conn) rows(ctx context.Context, query string) (all []row, err error) {
	err = c.each(ctx, query, func(columns []string, values []sql.RawBytes) error {
		r := row{}
		for i, name := range columns {
			r[strings.ToLower(name)] = string(values[i])
		}
		all = append(all, r)
		return nil
	})
	return all, err
}

// row runs a query and returns its first row, or nil if there is none.
func (c *Conn) row(ctx context.Context, query string) (row, error) {
	all, err := c.rows(ctx, query)
	if len(all) == 0 {
		return nil, err
	}
	return all[0], err
}

// quote returns a quoted SQL identifier, with dots between its parts.
func quote(parts ...string) string {
	var quoted []string
	for _, p := range parts {
		quoted = append(quoted, "`"+strings.ReplaceAll(p, "`", "``")+"`")
	}
	return strings.Join(quoted, ".")
}

var escapes = strings.NewReplacer(`\`, `\\`, `'`, `\'`)

// literal returns s as an SQL string literal.
func literal(s string) string { return "'" + escapes.Replace(s) + "'" }
