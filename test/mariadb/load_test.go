package mariadb_test

import (
	"context"
	"database/sql"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/drover-lvs/drover/internal/lab"
)

// client connects from a machine of the lab. It has no read timeout, as PHP has none: only a reset
// frees it from a dead server.
func (s *site) client(host, network, address, user, password string) *sql.DB {
	c := mysql.NewConfig()
	c.Net = network
	c.Addr = address
	c.User = user
	c.Passwd = password
	c.MultiStatements = true
	c.Logger = &mysql.NopLogger{}

	c.DialFunc = func(ctx context.Context, network, address string) (conn net.Conn, err error) {
		err = s.lab.Do(host, func() error {
			conn, err = (&net.Dialer{Timeout: 2 * time.Second, KeepAlive: -1}).DialContext(ctx, network, address)
			return err
		})
		return conn, err
	}

	connector, err := mysql.NewConnector(c)
	s.must(err)
	db := sql.OpenDB(connector)
	s.t.Cleanup(func() { db.Close() })

	return db
}

func (s *site) through(host string, vip netip.Addr) *sql.DB {
	return s.client(host, "tcp", netip.AddrPortFrom(vip, 3306).String(), "shop", "shop")
}

const writers = 8

var lastOrder atomic.Int64

// A load is writers that insert orders, and remember each one that was acknowledged.
type load struct {
	*site
	ctx    context.Context
	cancel func()
	all    sync.WaitGroup
	pause  time.Duration
	counts [writers]atomic.Int64
	failed atomic.Int64

	mu    sync.Mutex // protects what follows
	acked []int64
	times []time.Time // of the orders that went through the director
}

// gentle is a pause between orders that leaves the CPU to other tests. On a busy machine, a MySQL
// replica applies only about 50 transactions a second.
var gentle = either(60*time.Millisecond, 200*time.Millisecond)

func (s *site) startLoad(pause time.Duration) *load {
	s.t.Helper()

	l := &load{site: s, pause: pause}
	l.ctx, l.cancel = context.WithCancel(s.t.Context())

	for i := range writers {
		l.add(s.through(lab.Client, s.writer), &l.counts[i])
	}

	s.t.Cleanup(l.all.Wait)

	l.flows(2)
	return l
}

func (l *load) add(db *sql.DB, count *atomic.Int64) {
	l.all.Go(func() {
		defer db.Close()

		for l.ctx.Err() == nil {
			id := lastOrder.Add(1)
			if _, err := db.ExecContext(l.ctx, fmt.Sprintf("INSERT INTO shop.orders VALUES (%d)", id)); err != nil {
				l.failed.Add(1)
				time.Sleep(max(l.pause, 20*time.Millisecond))
				continue
			}

			l.mu.Lock()
			l.acked = append(l.acked, id)
			if count != nil {
				l.times = append(l.times, time.Now())
				count.Add(1)
			}
			l.mu.Unlock()

			time.Sleep(l.pause)
		}
	})
}

// stick adds a writer that bypasses the director, and stays with one server whatever happens.
func (l *load) stick(n *node) {
	l.add(l.client(n.host, "unix", n.path("socket"), "shop", "shop"), nil)
}

// flows waits until every writer has placed more orders.
func (l *load) flows(orders int64) {
	l.t.Helper()

	var want [writers]int64
	for i := range want {
		want[i] = l.counts[i].Load() + orders
	}

	for i := range want {
		l.await(fmt.Sprint("orders of writer ", i), func() bool { return l.counts[i].Load() >= want[i] })
	}
}

// gap returns the longest time without an acknowledged order since begin, and when it ended.
func (l *load) gap(begin time.Time) (longest time.Duration, end time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()

	for i, at := range l.times[1:] {
		if d := at.Sub(l.times[i]); at.After(begin) && d > longest {
			longest = d
			end = at
		}
	}

	return longest, end
}

// verify ends the load, and looks for every acknowledged order on every server.
func (l *load) verify() {
	l.t.Helper()

	l.flows(2)
	l.cancel()
	l.all.Wait()

	primary := l.healthy()
	const query = "SELECT id FROM shop.orders ORDER BY id"
	there := map[string]bool{}
	for id := range strings.FieldsSeq(primary.sql(query)) {
		there[id] = true
	}

	if lost := slices.DeleteFunc(slices.Clone(l.acked), func(id int64) bool { return there[fmt.Sprint(id)] }); len(lost) > 0 {
		l.t.Fatalf("%d of %d acknowledged orders are lost, first %d", len(lost), len(l.acked), lost[0])
	}

	for _, n := range l.except(primary) {
		l.await(n.name+" to have the primary's rows", func() bool { return n.sql(query) == primary.sql(query) })
	}

	l.t.Logf("all %d acknowledged orders are on every server", len(l.acked))
}
