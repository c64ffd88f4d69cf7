package backup

import (
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/drover-lvs/drover/internal/agent/backup"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowReplicasWithFilters: whatever a replica leaves out, it gets the rest of a restore and goes on following.
func TestSlowReplicasWithFilters(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	s := newSite(t).startDatabase(1)
	byDatabase := s.replica("--replicate-do-db=shop", "--binlog-format="+either("STATEMENT", "MIXED")) // with STATEMENT, MySQL applies no rows
	byPattern := s.replica("--replicate-wild-do-table=shop.%", "--replicate-ignore-table=shop.cache")
	byTable := s.replica("--replicate-do-table=shop.orders")
	renamed := s.replica("--replicate-rewrite-db=shop->store")
	renamed.sql(either("", "SET GLOBAL super_read_only=0; ") + "SET sql_log_bin=0; CREATE DATABASE store")
	s.sql(`CREATE DATABASE shop; USE shop; CREATE TABLE cache (n INT); CREATE TABLE orders (id INT PRIMARY KEY);
		INSERT cache VALUES (1); INSERT orders SELECT seq FROM ` + upTo(100))

	id := s.run("full").ID
	check := func(want string) {
		t.Helper()
		same(t, "the primary", want, s.sql("SELECT COUNT(*) FROM shop.orders"))
		for r, database := range map[*site]string{byDatabase: "shop", byPattern: "shop", byTable: "shop", renamed: "store"} {
			r.catchUp(s)
			same(t, "a replica", want, r.sql("SELECT COUNT(*) FROM "+database+".orders"))
		}
	}

	s.sql("USE shop; DELETE FROM orders WHERE id>10")
	aside := ask[backup.Restored](s, "restore", "--table=shop.orders").Items[0].Aside
	same(t, "kept aside", "10", s.sql("SELECT COUNT(*) FROM "+string(aside)+".orders; DROP DATABASE "+string(aside)))
	check("100")
	s.sql("USE shop; DELETE FROM orders; CREATE TABLE later (n INT)")
	s.drover("restore", "--database=shop")
	s.sql("USE shop; INSERT orders VALUES (101); INSERT cache VALUES (2)")
	check("101")
	same(t, "by database", "cache\norders", byDatabase.sql("SHOW TABLES FROM shop"))
	same(t, "by pattern", "orders", byPattern.sql("SHOW TABLES FROM shop"))

	// The backup of such a replica does not stand for what it leaves out.
	says(t, strings.Join(byPattern.run("full").Warnings, " "), "replicate_ignore_table")
	says(t, s.exits(1, "restore", "--database=shop"), "replicate_ignore_table", "a backup of the primary")
	s.sql("USE shop; DELETE FROM orders")
	s.drover("restore", "--table=shop.orders")
	check("101")
	s.drover("restore", "--database=shop", id)
	check("100")
}

// TestSlowFilteredLogs: the server logs shop, but neither forum nor the databases that a restore creates.
func TestSlowFilteredLogs(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	s := newShop(t, "--binlog-do-db=shop")
	replica := s.replica()
	s.sql("CREATE DATABASE forum; USE forum; CREATE TABLE posts SELECT 0 id")

	id := s.run("full").ID
	s.sql("INSERT forum.posts SELECT seq FROM " + upTo(100))
	s.order("in the logs")

	want := s.dump()
	then := mark()
	s.sql("DELETE FROM shop.orders")

	for _, what := range []string{"--database=forum", "--mariadb"} {
		says(t, s.exits(1, "restore", what, "--to", then), `binlog_do_db kept the changes to "forum" out`)
	}

	says(t, s.drover("restore", "--database=forum", "--to", then, "--beside"), "binlog_do_db")
	same(t, "posts", "101", s.sql("SELECT COUNT(*) FROM forum.posts"))
	says(t, s.drover("restore", "--database=forum"), "no replica gets")
	same(t, "posts", "1", s.sql("SELECT COUNT(*) FROM forum.posts"))

	for _, to := range []string{then, "end"} { // the second replays the first
		s.drover("restore", "--database=shop", "--to", to)
		same(t, "the primary", want, s.dump())
		replica.catchUp(s)
		same(t, "the replica", want, replica.dump())
	}

	s.whileOrdering(func() { s.drover("restore", "--database=shop", id) })
	replica.catchUp(s)
	same(t, "the replica, after a restore under load", s.dump(), replica.dump())
	same(t, "orders that missed the trigger", "0", s.sql("SELECT (SELECT COUNT(*) FROM shop.orders)-SUM(orders) FROM shop.customers"))
	s.sql("SET GLOBAL binlog_format=MIXED; USE forum; SET binlog_format=MIXED; DELETE FROM shop.orders WHERE id=1")
	says(t, s.exits(1, "restore", "--database=shop", "--to", mark(), id), "without binlog_format=ROW")
}

// whileOrdering runs work while the site writes. The site's statements may fail.
func (s *site) whileOrdering(work func()) {
	s.whileRunning("SET binlog_format=MIXED; INSERT orders (note) VALUES ('meanwhile')", work)
}

// whileRunning runs work while the site sends statements again and again.
func (s *site) whileRunning(statements string, work func()) {
	var done atomic.Bool
	var group sync.WaitGroup
	defer group.Wait()
	defer done.Store(true)

	group.Go(func() {
		for !done.Load() {
			_, _ = s.db.SQL(s.t.Context(), "USE shop; DO SLEEP(0.002); "+statements)
		}
	})

	work()
}

// TestSlowCrashInRefill: the server dies between taking the old tables away and filling the new ones.
func TestSlowCrashInRefill(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	s := newShop(t, "--binlog-do-db=shop")
	s.run("full")
	want := s.dump()
	s.order("later")

	early := s.hold("shop.customers")
	cmd, _, _ := s.start("backup", "restore", "--database=shop")
	must.Eventually(t, "the switch waits", func() bool { return strings.Contains(s.sql("SHOW PROCESSLIST"), "lock\tLOCK TABLES") })

	staged, err := s.db.DB.Conn(t.Context())
	must.NoError(t, err)
	defer staged.Close()

	_, err = staged.ExecContext(t.Context(), "LOCK TABLES "+s.sql("SHOW DATABASES LIKE 'drover_new%'")+".orders WRITE")
	must.NoError(t, err)
	must.NoError(t, early.Rollback())
	must.Eventually(t, "the refill waits", func() bool {
		return strings.Contains(s.sql("SHOW PROCESSLIST"), "lock\tLOCK TABLES "+either("`shop`.`customers`", "`drover_waiting0`")+" WRITE, `drover_new")
	})
	s.db.Kill()
	_ = cmd.Wait()
	must.NoError(t, s.db.Restart(t.Context()))
	if _, err := s.db.SQL(t.Context(), "INSERT shop.orders VALUES ()"); err == nil {
		t.Fatal("the site can write to a table that is not filled")
	}

	s.sql(either("USE shop; CREATE OR REPLACE", "USE shop; DROP TABLE drover_waiting1; CREATE") + " TABLE customers SELECT 77 id") // as if the crash had come later, and the site had written since
	s.run("incremental")
	same(t, "shop", want, s.dump())
	same(t, "left behind", "", s.sql("SHOW DATABASES LIKE 'drover_new%'"))
	same(t, "tables kept aside", "2", s.sql("SELECT COUNT(*) FROM information_schema.tables WHERE table_schema LIKE 'drover_old%' AND table_name='customers'"))
}
