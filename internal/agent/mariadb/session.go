package mariadb

import (
	"context"
	"database/sql"
	"errors"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/net/flavor"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const (
	answerTimeout    = 3 * time.Second  // a server that takes longer to describe itself counts as down
	statementTimeout = 60 * time.Second // STOP SLAVE waits for the transaction that it is applying
	idleTimeout      = 15 * time.Second // the server drops a silent session, and with it the lock of a machine that vanished
)

// A session is one connection. It never reconnects: a lock ends with its connection, and so must the work done under it.
// Its statements stay out of the binary log, unless they ask otherwise.
type session struct {
	stop    context.CancelFunc
	dialect dialect
	version flavor.Version

	mu   sync.Mutex // serializes the use of conn
	conn *sqlconn.Conn
}

func openDB(network, address, user, password string) (*sql.DB, error) {
	return sqlconn.OpenPool(sqlconn.Login{Network: network, Address: address, User: user, Password: password}, driverOptions)
}

var driverOptions = sqlconn.Options{MultiStatements: true}

// sessionSettings replace the site's defaults. With sql_select_limit, for one, a clone would silently lack rows.
const sessionSettings = `SET sql_log_bin=0, autocommit=1, sql_mode='', lock_wait_timeout=30,
	sql_select_limit=18446744073709551615, max_join_size=18446744073709551615, sql_safe_updates=0`

func dial(ctx context.Context, network, address, user, password string) (*session, error) {
	conn, err := sqlconn.Dial(ctx, sqlconn.Login{Network: network, Address: address, User: user, Password: password}, driverOptions)
	if err != nil {
		return nil, err
	}
	life, stop := context.WithCancel(context.WithoutCancel(ctx))
	s := &session{conn: conn, stop: stop}
	r, err := s.one(ctx, "SELECT @@version version")
	if err == nil {
		s.dialect, s.version, err = chooseDialect(r["version"])
	}
	if err != nil {
		s.close()
		return nil, err
	}
	if err := s.exec(ctx, sessionSettings+", wait_timeout=?", int(idleTimeout.Seconds())); err != nil {
		s.close()
		return nil, err
	}
	go func() {
		for sleep.ToTick(life, idleTimeout/5) == nil && s.ping(life) == nil {
			continue
		}
	}()
	return s, nil
}

func (s *session) ping(ctx context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	return s.conn.Ping(ctx)
}

func (s *session) close() {
	s.stop()
	s.conn.Close()
}

func (s *session) exec(ctx context.Context, statements string, args ...any) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, statementTimeout)
	defer cancel()
	return s.conn.Exec(ctx, statements, args...)
}

// each runs a query and calls visit with each row.
func (s *session) each(ctx context.Context, visit func(sqlconn.Row), text string, args ...any) error {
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

// one runs a query and returns its only row, or nil if there is none.
func (s *session) one(ctx context.Context, query string, args ...any) (only sqlconn.Row, err error) {
	ctx, cancel := context.WithTimeout(ctx, statementTimeout)
	defer cancel()
	err = s.each(ctx, func(r sqlconn.Row) { only = r }, query, args...)
	return only, err
}

// column runs a query and returns the values of the column name.
func (s *session) column(ctx context.Context, name, query string) (values []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, statementTimeout)
	defer cancel()
	err = s.each(ctx, func(r sqlconn.Row) { values = append(values, r[name]) }, query)
	return values, err
}

// variables runs a SHOW VARIABLES or SHOW STATUS query, and returns the values by variable name.
func (s *session) variables(ctx context.Context, query string) (sqlconn.Row, error) {
	ctx, cancel := context.WithTimeout(ctx, statementTimeout)
	defer cancel()
	all := sqlconn.Row{}
	return all, s.each(ctx, func(r sqlconn.Row) { all[r["Variable_name"]] = r["Value"] }, query)
}

// brief returns a short form of a connection error, for messages.
func brief(err error) string {
	if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) {
		return "no answer"
	}
	if op, ok := errors.AsType[*net.OpError](err); ok {
		return strings.TrimPrefix(op.Err.Error(), "connect: ")
	}
	return err.Error()
}

var errTooSlow = errors.New("it takes too long")

// forever is a timeout for poll that never expires: the wait goes on until it succeeds, fails or is cancelled.
const forever = time.Duration(1<<63 - 1)

// poll calls done until it returns true or an error: every millisecond at first, slowing to every 100 ms. After limit
// it returns errTooSlow.
func poll(ctx context.Context, limit time.Duration, done func() (bool, error)) error {
	for begin := time.Now(); ; {
		if ok, err := done(); ok || err != nil {
			return err
		}
		if time.Since(begin) > limit {
			return errTooSlow
		}
		if err := sleep.For(ctx, min(time.Millisecond+time.Since(begin)/10, 100*time.Millisecond)); err != nil {
			return err
		}
	}
}
