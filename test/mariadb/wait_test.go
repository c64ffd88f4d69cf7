package mariadb_test

import (
	"context"
	"database/sql"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/tier"
)

// request acts like a page of WordPress: it connects once, writes, works, writes again, and never retries.
func (s *site) request(host string) error {
	c := mysql.NewConfig()
	c.Net = "tcp"
	c.Addr = netip.AddrPortFrom(s.writer, 3306).String()
	c.User = "shop"
	c.Passwd = "shop"
	c.Logger = &mysql.NopLogger{}

	c.DialFunc = func(ctx context.Context, network, address string) (conn net.Conn, err error) {
		err = s.lab.Do(host, func() error {
			conn, err = (&net.Dialer{Timeout: stepTimeout}).DialContext(ctx, network, address)
			return err
		})
		return conn, err
	}

	connector, err := mysql.NewConnector(c)
	if err != nil {
		return err
	}

	db := sql.OpenDB(connector)
	defer db.Close()

	conn, err := db.Conn(context.Background())
	if err != nil {
		return err
	}
	defer conn.Close()

	for range 2 {
		if _, err := conn.ExecContext(context.Background(), fmt.Sprintf("INSERT INTO shop.orders VALUES (%d)", lastOrder.Add(1))); err != nil {
			return err
		}
		time.Sleep(gentle)
	}

	return nil
}

// TestSlowNoRequestFails moves the primary under clients that don't retry, also on the database servers.
func TestSlowNoRequestFails(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	s := newSite(t, options{servers: 2, drainTimeout: "10s"})
	db1, db2 := s.nodes[0], s.nodes[1]
	s.leads(s.writer, db1)

	var served atomic.Int64
	var all sync.WaitGroup
	ctx, stop := context.WithCancel(t.Context())
	defer all.Wait()
	defer stop()

	for _, host := range []string{lab.Client, db1.host, db2.host} {
		all.Go(func() {
			for ctx.Err() == nil {
				if err := s.request(host); err != nil {
					t.Errorf("a request from %s: %v", host, err)
					return
				}
				served.Add(1)
			}
		})
	}

	flows := func() {
		want := served.Load() + 6
		s.await("requests", func() bool { return served.Load() >= want || t.Failed() })
	}

	for _, to := range []*node{db2, db1} {
		flows()
		to.ok("switchover", "--to", to.name)
	}

	flows()
	stop()
	all.Wait()
	if got, want := db1.sql("SELECT COUNT(*) FROM shop.orders"), fmt.Sprint(2*served.Load()); got != want {
		t.Errorf("%s rows, want %s", got, want)
	}
}
