// Package session has the SQL sessions with which Drover manages a MariaDB or MySQL server. A Session adds timeouts, a
// keepalive and fixed settings to a connection, and translates MariaDB's statements for MySQL.
package session

import (
	"context"
	"database/sql"
	"fmt"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/net/flavor"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const (
	// AnswerTimeout is how long a server may take to describe itself before it counts as down.
	AnswerTimeout = 3 * time.Second
	// StatementTimeout limits a request. It is long, because STOP SLAVE waits for the transaction that is
	// being applied.
	StatementTimeout = 60 * time.Second
	// IdleTimeout is when the server drops a silent session, and with it the locks of a machine that has vanished.
	IdleTimeout = 15 * time.Second
)

// A Session is one connection. It never reconnects: a lock ends with its connection, and so must
// the work done under it. Its statements stay out of the binary log, unless they ask otherwise.
type Session struct {
	ServerName string // for errors; the caller of Dial sets it
	Version    flavor.Version

	stop context.CancelFunc

	mu   sync.Mutex // serializes the use of conn
	conn *sqlconn.Conn
}

// OpenPool returns connections for work that needs no lock. Unlike a Session, they reconnect, and write to the
// binary log.
func OpenPool(network, address, user, password string) (*sql.DB, error) {
	login := sqlconn.Login{Network: network, Address: address, User: user, Password: password}
	return sqlconn.OpenPool(login, driverOptions)
}

var driverOptions = sqlconn.Options{MultiStatements: true}

// sessionSettings replace the site's defaults. With sql_select_limit, for one, a clone would silently lack rows.
const sessionSettings = `SET sql_log_bin=0, autocommit=1, sql_mode='', lock_wait_timeout=30,
	sql_select_limit=18446744073709551615, max_join_size=18446744073709551615, sql_safe_updates=0`

// Dial logs in. The session outlives ctx, and lasts until Close. The error may be an UnsupportedError.
func Dial(ctx context.Context, network, address, user, password string) (*Session, error) {
	login := sqlconn.Login{Network: network, Address: address, User: user, Password: password}
	conn, err := sqlconn.Dial(ctx, login, driverOptions)
	if err != nil {
		return nil, err
	}

	lifetime, stop := context.WithCancel(context.WithoutCancel(ctx))
	s := &Session{conn: conn, stop: stop}
	if err := s.setUp(ctx); err != nil {
		s.Close()
		return nil, err
	}

	go s.keepAlive(lifetime)
	return s, nil
}

// setUp reads the server's version, and sets the session's variables.
func (s *Session) setUp(ctx context.Context) error {
	r, err := s.One(ctx, "SELECT @@version version")
	if err != nil {
		return err
	}

	s.Version, err = ParseVersion(r["version"])
	if err != nil {
		return err
	}

	return s.Exec(ctx, sessionSettings+", wait_timeout=?", int(IdleTimeout.Seconds()))
}

// keepAlive pings the server well within IdleTimeout, until ctx ends or the connection fails.
func (s *Session) keepAlive(ctx context.Context) {
	for sleep.ToTick(ctx, IdleTimeout/5) == nil {
		if err := s.Ping(ctx); err != nil {
			return
		}
	}
}

// Ping returns an error unless the server answers within AnswerTimeout.
func (s *Session) Ping(ctx context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	ctx, cancel := context.WithTimeout(ctx, AnswerTimeout)
	defer cancel()

	return s.conn.Ping(ctx)
}

// Close ends the session, and so releases its locks. It may be called more than once.
func (s *Session) Close() {
	s.stop()
	s.conn.Close()
}

// Exec runs statements, and waits up to StatementTimeout for them.
func (s *Session) Exec(ctx context.Context, statements string, args ...any) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	ctx, cancel := context.WithTimeout(ctx, StatementTimeout)
	defer cancel()

	return s.conn.Exec(ctx, statements, args...)
}

// Each runs a query and calls visit with each row. It has no timeout of its own, and visit must not use s.
func (s *Session) Each(ctx context.Context, visit func(sqlconn.Row), text string, args ...any) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	if b, ok := ctx.Value(batchKey{s}).(*batch); ok {
		if result, ok := b.answer(ctx, s, sqlconn.Query{Text: text, Args: args}); ok {
			for _, r := range result.Rows {
				visit(r)
			}
			return result.Err
		}
	}

	return s.conn.Each(ctx, visit, text, args...)
}

// EachRaw is Each for many rows: see sqlconn.Conn.EachRaw.
func (s *Session) EachRaw(ctx context.Context, query string, visit func(columns []string, values []sql.RawBytes) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	return s.conn.EachRaw(ctx, query, visit)
}

// One runs a query and returns its only row, or nil if there is none.
func (s *Session) One(ctx context.Context, query string, args ...any) (only sqlconn.Row, err error) {
	ctx, cancel := context.WithTimeout(ctx, StatementTimeout)
	defer cancel()

	err = s.Each(ctx, func(r sqlconn.Row) { only = r }, query, args...)
	return only, err
}

// Column runs a query and returns the values of the column name.
func (s *Session) Column(ctx context.Context, name, query string) (values []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, StatementTimeout)
	defer cancel()

	err = s.Each(ctx, func(r sqlconn.Row) { values = append(values, r[name]) }, query)
	return values, err
}

// Variables runs a SHOW VARIABLES or SHOW STATUS query, and returns the values by variable name.
func (s *Session) Variables(ctx context.Context, query string) (sqlconn.Row, error) {
	ctx, cancel := context.WithTimeout(ctx, StatementTimeout)
	defer cancel()

	all := sqlconn.Row{}
	return all, s.Each(ctx, func(r sqlconn.Row) { all[r["Variable_name"]] = r["Value"] }, query)
}

// Do runs statements. Its error names the step and not the statements, which may hold a password.
func (s *Session) Do(ctx context.Context, step, statements string, args ...any) error {
	if err := s.Exec(ctx, statements, args...); err != nil {
		return fmt.Errorf("%s: %s: %w", s.ServerName, step, err)
	}
	return nil
}

// scanLimit ends a query to a server that has frozen. A checksum of a large table takes long.
const scanLimit = 12 * time.Hour

// Query runs a query that may take hours, and returns all its rows.
func (s *Session) Query(ctx context.Context, query string, args ...any) (rows []sqlconn.Row, err error) {
	ctx, cancel := context.WithTimeout(ctx, scanLimit)
	defer cancel()

	err = s.Each(ctx, func(r sqlconn.Row) { rows = append(rows, r) }, query, args...)
	return rows, err
}
