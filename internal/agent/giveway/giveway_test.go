package giveway

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A site is a server on which a statement begins to wait after one second. test/mariadb tries real servers.
type site struct {
	statement string
	state     string
	table     string        // of which the statement wants an exclusive lock
	every     time.Duration // another session takes the waiter's place this often
	fails     string        // a query with this text loses the connection

	start  time.Time
	killed chan string
}

func (s *site) query(ctx context.Context, query string) ([]sqlconn.Row, error) {
	switch passed := time.Since(s.start); {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case strings.HasPrefix(query, "KILL"):
		s.killed <- query
	case passed < time.Second:
	case s.fails != "" && strings.Contains(query, s.fails):
		return nil, mysql.ErrInvalidConn
	case strings.Contains(query, "processlist") && s.statement != "":
		id := 0
		if s.every > 0 {
			id = int(passed / s.every)
		}
		return []sqlconn.Row{{"id": fmt.Sprint(id), "state": s.state, "text": s.statement}}, nil
	case strings.Contains(query, "`"+s.table+"`"):
		return nil, &mysql.MySQLError{Number: sqlconn.CodeLockWait}
	case strings.Contains(query, "`dropped`"):
		return nil, &mysql.MySQLError{Number: sqlconn.CodeNoTable}
	}

	return nil, nil
}

func (s *site) guard() Guard {
	s.start = time.Now()
	s.killed = make(chan string, 1)
	return s.query
}

// work takes a minute, unless it is killed.
func (s *site) work() error {
	select {
	case <-s.killed:
		return errors.New("killed")
	case <-time.After(time.Minute):
		return nil
	}
}

func TestRun(t *testing.T) {
	const (
		finishes = "1m0s: <nil>"
		named    = `2.2s: the site's queries had to wait for the table "shop.cache"`
		unnamed  = "2.2s: the site's queries had to wait for a lock"
	)
	tables := []Table{{"shop", "dropped"}, {"shop", "orders"}, {"shop", "cache"}}
	pinned := Locks{Metadata: tables}

	for name, test := range map[string]struct {
		site  site
		locks Locks
		want  string
	}{
		"nobody waits":           {site{}, Locks{Global: true}, finishes},
		"truncate":               {site{statement: "TRUNCATE cache", table: "cache"}, pinned, named},
		"table is not named":     {site{statement: "DROP DATABASE shop", table: "cache"}, pinned, named},
		"short waits":            {site{statement: "TRUNCATE cache", table: "cache", every: time.Second}, pinned, finishes},
		"wait for another lock":  {site{statement: "TRUNCATE cache2", table: "cache2"}, pinned, finishes},
		"database":               {site{statement: "ALTER DATABASE CHARSET ascii", state: "Waiting for schema metadata lock"}, pinned, unnamed},
		"write":                  {site{statement: "DELETE FROM cache"}, Locks{Read: tables}, named},
		"write by a trigger":     {site{statement: "DELETE FROM carts"}, Locks{Read: tables}, unnamed},
		"only one read lock":     {site{statement: "DELETE FROM carts"}, Locks{Read: tables[2:]}, named},
		"global lock":            {site{statement: "COMMIT"}, Locks{Global: true}, unnamed},
		"guard fails":            {site{fails: "processlist"}, pinned, "1s: watch the site's queries: invalid connection"},
		"guard fails in a probe": {site{statement: "DO 1", fails: "LIMIT"}, pinned, "2.2s: watch the site's queries: invalid connection"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := &test.site
				g := s.guard()
				err := g.Run(t.Context(), Job{
					Do:    s.work,
					Locks: func() Locks { return test.locks },
					Stop:  func() { g.Kill(t.Context(), 7) },
				})

				if got := fmt.Sprint(time.Since(s.start), ": ", err); got != test.want {
					t.Errorf("\n got %s\nwant %s", got, test.want)
				}
			})
		})
	}
}

func TestInterruptedReadIsKilled(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()

	var s site
	err := s.guard().Read(ctx, 7, Table{"shop", "cache"}, ctx.Err)
	if !errors.Is(err, context.Canceled) || len(s.killed) == 0 || <-s.killed != "KILL QUERY 7" {
		t.Errorf("got %v, want the context's error and a KILL QUERY", err)
	}
}
