package checker

import (
	"bytes"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net"

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/drover-lvs/drover/internal/text/input"
)

// databases maps a protocol to a probe that uses its client library. Each logs in, sends the request if there is one,
// and returns the result as a table.
var databases = map[string]func(context.Context, *Check) (answer, error){
	"mysql": queryMySQL,
	"pgsql": queryPostgreSQL,
}

func queryMySQL(ctx context.Context, c *Check) (answer, error) {
	d := c.Dialog
	if d.User == "" {
		return nil, greetMySQL(ctx, c)
	}

	db, err := openMySQL(c)
	if err != nil {
		return nil, err
	}
	defer db.Close()

	ctx, cancel := context.WithTimeout(ctx, 3*c.Timing.Timeout)
	defer cancel()

	if d.Request == "" {
		return nil, db.PingContext(ctx)
	}

	rows, err := db.QueryContext(ctx, d.Request)
	if err != nil {
		return nil, err
	}
	defer rows.Close()

	return readRows(rows)
}

// readRows reads a MySQL result. As in ldirectord, a result without a row is an error.
func readRows(rows *sql.Rows) (answer, error) {
	columns, err := rows.Columns()
	if err != nil {
		return nil, err
	}

	values := make([][]byte, len(columns))
	targets := make([]any, len(columns))
	for i := range values {
		targets[i] = &values[i]
	}

	var t table
	for !t.full() && rows.Next() {
		if err := rows.Scan(targets...); err != nil {
			return nil, err
		}
		t.add(values)
	}

	if err := rows.Err(); err != nil {
		return nil, err
	}

	if t.rows == 0 {
		return nil, errors.New("the answer has no rows")
	}

	return t.answer(), nil
}

// A table is a query's result as text: a line for each row, with tabs between the values. NULL is empty.
type table struct {
	text  []byte
	first string // the first value
	rows  int
}

func (t *table) full() bool { return len(t.text) >= maxMatch }

// add appends a row, unless the table is full.
func (t *table) add(values [][]byte) {
	if t.full() || len(values) == 0 {
		return
	}

	t.rows++
	if t.rows == 1 {
		t.first = string(values[0])
	} else {
		t.text = append(t.text, '\n')
	}

	t.text = append(t.text, bytes.Join(values, []byte("\t"))...)
}

// answer returns the whole table and its first value. It leaves out the other rows as parts, so that "^1$" doesn't
// pass because of a later row.
func (t *table) answer() answer { return answer{string(t.text), t.first} }

func openMySQL(c *Check) (*sql.DB, error) {
	d := c.Dialog
	password, err := d.password()
	if err != nil {
		return nil, err
	}

	config := mysql.NewConfig()
	config.User = d.User
	config.Passwd = password
	config.DBName = d.Database
	config.Net = "tcp"
	config.Addr = c.Addr.String()
	config.Timeout = c.Timing.Timeout
	config.ReadTimeout = c.Timing.Timeout
	config.WriteTimeout = c.Timing.Timeout
	config.Logger = &mysql.NopLogger{}

	config.DialFunc = func(ctx context.Context, _, _ string) (net.Conn, error) {
		conn, err := c.dial(ctx, "tcp")
		if err != nil {
			return nil, err
		}
		return &mysqlConn{Conn: conn, check: c}, nil
	}

	if d.TLS {
		config.TLSConfig = "skip-verify"
	}
	if d.Role != nil && d.User == RoleLogin {
		config.ServerPubKey = unusableKey()
	}

	connector, err := mysql.NewConnector(config)
	if err != nil {
		return nil, err
	}

	return sql.OpenDB(connector), nil
}

// maxRow is the size of the largest message that we take from PostgreSQL, in bytes. The library allocates it at once.
const maxRow = 16 << 20

func queryPostgreSQL(ctx context.Context, c *Check) (answer, error) {
	d := c.Dialog
	config, err := pgconn.ParseConfig("")
	if err != nil {
		return nil, err
	}

	config.Host = c.Addr.Addr().String()
	config.Port = c.Addr.Port()
	config.User = d.User
	config.Password = d.Password
	config.Database = d.Database

	if config.User == "" {
		config.User = "postgres"
	}

	config.TLSConfig = nil
	config.Fallbacks = nil

	if d.TLS {
		config.TLSConfig = (*TLS)(nil).config("")
	}

	config.ConnectTimeout = c.Timing.Timeout
	config.MaxProtocolMessageBodyLen = maxRow
	config.DialFunc = func(ctx context.Context, _, _ string) (net.Conn, error) { return c.dial(ctx, "tcp") }
	config.LookupFunc = func(context.Context, string) ([]string, error) { return []string{c.Addr.Addr().String()}, nil }

	ctx, cancel := context.WithTimeout(ctx, 3*c.Timing.Timeout)
	defer cancel()

	conn, err := pgconn.ConnectConfig(ctx, config)
	if err != nil {
		return nil, innermost(err)
	}
	defer conn.Close(ctx) //nolint:errcheck // the probe already has its result

	if d.Request == "" {
		return nil, nil
	}

	return readResults(conn.Exec(ctx, d.Request))
}

// readResults reads PostgreSQL's results row by row, and drops the rows that don't fit into a table.
func readResults(results *pgconn.MultiResultReader) (answer, error) {
	var t table
	for results.NextResult() {
		rows := results.ResultReader()
		for rows.NextRow() {
			t.add(rows.Values())
		}
		_, _ = rows.Close() // results.Close returns the error too
	}

	if err := results.Close(); err != nil {
		return nil, innermost(err)
	}

	return t.answer(), nil
}

// innermost returns the server's own message or the root cause, without the library's wrapping, which includes the user
// and other settings.
func innermost(err error) error {
	var e *pgconn.PgError
	if errors.As(err, &e) {
		return errors.New(e.Message)
	}

	if _, large := errors.AsType[*pgproto3.ExceededMaxBodyLenErr](err); large {
		return fmt.Errorf("a row or message is %w", &input.TooLargeError{Limit: maxRow})
	}

	for {
		next := errors.Unwrap(err)
		if next == nil {
			return err
		}
		err = next
	}
}
