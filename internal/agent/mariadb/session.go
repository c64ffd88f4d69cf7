package mariadb

import (
	"context"
	"database/sql"
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/drover-lvs/drover/internal/net/flavor"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const (
	answerTimeout    = 3 * time.Second  // a server that takes longer to describe itself counts as down
	statementTimeout = 60 * time.Second // STOP SLAVE waits for the transaction that it is applying
	idleTimeout      = 15 * time.Second // the server drops a silent session, and with it the lock of a machine that vanished
)

// The error numbers of MariaDB and MySQL.
const (
	errDatabaseDenied   = 1044
	errAccessDenied     = 1045
	errNoDatabase       = 1049
	errShutdown         = 1053
	errHostNotAllowed   = 1130
	errTableDenied      = 1142
	errNoTable          = 1146
	errUnknownVariable  = 1193
	errLockWait         = 1205
	errUserLimit        = 1226
	errNeedsPrivilege   = 1227
	errBinlogGone       = 1236
	errOptionPrevents   = 1290
	errNoPasswordDenied = 1698
	errConnectionKilled = 1927
)

// A session is one connection. It never reconnects: a lock ends with its connection, and so must the work done under it.
// Its statements stay out of the binary log, unless they ask otherwise.
type session struct {
	db      *sql.DB
	stop    context.CancelFunc
	dialect dialect
	version flavor.Version

	mu   sync.Mutex // serializes the use of conn
	conn *sql.Conn
}

func openDB(network, address, user, password string) (*sql.DB, error) {
	c := mysql.NewConfig()
	c.Net, c.Addr, c.User, c.Passwd = network, address, user, password
	c.MultiStatements, c.InterpolateParams, c.Logger = true, true, &mysql.NopLogger{}
	if network == "tcp" {
		c.TLSConfig = "preferred"
	}
	connector, err := mysql.NewConnector(c)
	if err != nil {
		return nil, err
	}
	return sql.OpenDB(connector), nil
}

// sessionSettings replace the site's defaults. With sql_select_limit, for one, a clone would silently lack rows.
const sessionSettings = `SET sql_log_bin=0, autocommit=1, sql_mode='', lock_wait_timeout=30,
	sql_select_limit=18446744073709551615, max_join_size=18446744073709551615, sql_safe_updates=0`

func dial(ctx context.Context, network, address, user, password string) (*session, error) {
	db, err := openDB(network, address, user, password)
	if err != nil {
		return nil, err
	}
	conn, err := db.Conn(ctx)
	if err != nil {
		db.Close()
		return nil, err
	}
	life, stop := context.WithCancel(context.WithoutCancel(ctx))
	s := &session{db: db, conn: conn, stop: stop}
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
	return s.conn.PingContext(ctx)
}

func (s *session) close() {
	s.stop()
	s.conn.Close()
	s.db.Close()
}

func (s *session) exec(ctx context.Context, statements string, args ...any) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, statementTimeout)
	defer cancel()
	_, err := s.conn.ExecContext(ctx, statements, args...)
	return err
}

// A row has values by column name. NULL has no entry.
type row map[string]string

func (r row) number(column string) uint64 {
	n, _ := strconv.ParseUint(r[column], 10, 64) // NULL is 0
	return n
}

// each runs a query and calls visit with each row.
func (s *session) each(ctx context.Context, visit func(row), text string, args ...any) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if b, ok := ctx.Value(batchKey{s}).(*batch); ok {
		if result, ok := b.answer(ctx, s, query{text, args}); ok {
			for _, r := range result.rows {
				visit(r)
			}
			return result.err
		}
	}
	rows, err := s.conn.QueryContext(ctx, text, args...)
	if err != nil {
		return err
	}
	defer rows.Close()
	return scan(rows, visit)
}

// scan calls visit with each row of the current result set.
func scan(rows *sql.Rows, visit func(row)) error {
	names, err := rows.Columns()
	if err != nil {
		return err
	}
	values := make([]any, len(names))
	for i := range values {
		values[i] = new(sql.NullString)
	}
	for rows.Next() {
		if err := rows.Scan(values...); err != nil {
			return err
		}
		r := make(row, len(names))
		for i, name := range names {
			if v := values[i].(*sql.NullString); v.Valid {
				r[name] = v.String
			}
		}
		visit(r)
	}
	return rows.Err()
}

// one runs a query and returns its only row, or nil if there is none.
func (s *session) one(ctx context.Context, query string, args ...any) (only row, err error) {
	ctx, cancel := context.WithTimeout(ctx, statementTimeout)
	defer cancel()
	err = s.each(ctx, func(r row) { only = r }, query, args...)
	return only, err
}

// column runs a query and returns the values of the column name.
func (s *session) column(ctx context.Context, name, query string) (values []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, statementTimeout)
	defer cancel()
	err = s.each(ctx, func(r row) { values = append(values, r[name]) }, query)
	return values, err
}

// variables runs a SHOW VARIABLES or SHOW STATUS query, and returns the values by variable name.
func (s *session) variables(ctx context.Context, query string) (row, error) {
	ctx, cancel := context.WithTimeout(ctx, statementTimeout)
	defer cancel()
	all := row{}
	return all, s.each(ctx, func(r row) { all[r["Variable_name"]] = r["Value"] }, query)
}

func isError(err error, numbers ...uint16) bool {
	e, ok := errors.AsType[*mysql.MySQLError](err)
	return ok && slices.Contains(numbers, e.Number)
}

func isDenied(err error) bool {
	return isError(err, errAccessDenied, errHostNotAllowed, errNoPasswordDenied)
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

func quoteName(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }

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
