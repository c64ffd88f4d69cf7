package checker

import (
	"bytes"
	"context"
	"database/sql"
	"errors"
	"net"

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"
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
	values, targets := make([][]byte, len(columns)), make([]any, len(columns))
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
	if t.rows++; t.rows == 1 {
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
	config.User, config.Passwd, config.DBName = d.User, password, d.Database
	config.Net, config.Addr = "tcp", c.Addr.String()
	config.Timeout, config.ReadTimeout, config.WriteTimeout = c.Timing.Timeout, c.Timing.Timeout, c.Timing.Timeout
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
	connector, err := mysql.NewConnector(config)
	if err != nil {
		return nil, err
	}
	return sql.OpenDB(connector), nil
}

func queryPostgreSQL(ctx context.Context, c *Check) (answer, error) {
	d := c.Dialog
	config, err := pgconn.ParseConfig("")
	if err != nil {
		return nil, err
	}
	config.Host, config.Port = c.Addr.Addr().String(), c.Addr.Port()
	config.User, config.Password, config.Database = d.User, d.Password, d.Database
	if config.User == "" {
		config.User = "postgres"
	}
	config.TLSConfig, config.Fallbacks = nil, nil
	if d.TLS {
		config.TLSConfig = (*TLS)(nil).config("")
	}
	config.ConnectTimeout = c.Timing.Timeout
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
	results, err := conn.Exec(ctx, d.Request).ReadAll()
	if err != nil {
		return nil, innermost(err)
	}
	var t table
	for _, result := range results {
		for _, row := range result.Rows {
			t.add(row)
		}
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
	for {
		next := errors.Unwrap(err)
		if next == nil {
			return err
		}
		err = next
	}
}
