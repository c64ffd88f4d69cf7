package mariadb_test

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/drover-lvs/drover/internal/agent/mariadb"
)

// failingTable can be dumped, but not loaded by another server of the lab: its file exists there
// already, or its tablespace is missing.
func (s *site) failingTable() string {
	return "CREATE TABLE shop.elsewhere (n INT) " + either("DATA DIRECTORY='"+s.folder+"/elsewhere'", "TABLESPACE elsewhere")
}

func TestSlowFailedClone(t *testing.T) {
	slow(t)
	s := bareSite(t, options{servers: 2})
	db1, db2 := s.nodes[0], s.nodes[1]
	db1.write("conf.d/50-server.cnf", "[mysqld]\n"+either("plugin-load-add=ha_archive\n", ""))
	db2.write("conf.d/50-server.cnf", "[mysqld]\n"+either("", "skip-archive\n"))
	db1.start()
	db1.ok("init", "--primary")
	db1.startAgent()
	db1.sql(shop)
	db2.start()
	db2.copySecret()
	db2.sql("CREATE DATABASE blog; CREATE TABLE blog.posts SELECT 'hello' title")

	onlyOnPrimary := func(statement string) { db1.sql("SET sql_log_bin=0; " + statement) }
	if onMySQL {
		onlyOnPrimary("CREATE TABLESPACE elsewhere")
	}

	t.Log("init finds a missing engine beforehand")
	onlyOnPrimary("CREATE TABLE shop.old (n INT) ENGINE=ARCHIVE")
	db2.refuses("engine ARCHIVE", "init", "--clone", "--dry-run")
	onlyOnPrimary("DROP TABLE shop.old")

	t.Log("a server of its own gets its data and settings back")
	onlyOnPrimary(s.failingTable())
	db2.refuses("db2 has its old data again", "init", "--clone", "--yes")
	db2.wantSQL("SELECT title, @@read_only IN ('0', 'OFF'), @@extra_port FROM blog.posts", "hello\t1\t0")
	db2.wantSQL("SELECT COUNT(*) FROM mysql.global_priv WHERE User LIKE 'drover%' OR User='shop'", "0")
	onlyOnPrimary("DROP TABLE shop.elsewhere")
	db2.ok("init", "--clone", "--yes")
	db2.startAgent()
	s.healthy()

	l := s.startLoad(2 * gentle)

	t.Log("a copy that breaks off changes nothing")
	onlyOnPrimary("CREATE TABLE shop.damaged (n INT) ENGINE=MyISAM; FLUSH TABLES shop.damaged")
	s.must(os.Remove(db1.path("data/shop/damaged.MYD")))
	db2.refuses("is unchanged", "rejoin", "--clone")
	if status := db1.status(); status.Writes != mariadb.WritesProtected {
		t.Fatalf("writes are %s after a failed copy", status.Writes)
	}

	onlyOnPrimary("DROP TABLE IF EXISTS shop.damaged")

	t.Log("the primary does not go on alone while a server is silent")
	conf := db2.read("drover.conf")
	db2.configure("server db3 192.0.2.13")
	db2.refuses("a clone would stop all writes", "rejoin", "--clone")
	db2.write("drover.conf", conf)

	t.Log("after a load that fails, the replica goes on with its old data")
	onlyOnPrimary(s.failingTable())
	db2.refuses("commits alone until db2 has caught up", "rejoin", "--clone")
	l.verify()

	t.Log("so does one with a transaction of its own, which the next rejoin still finds")
	db2.force("STOP SLAVE; INSERT INTO shop.orders VALUES (-1)")
	db2.refuses("db2 has its old data again", "rejoin")
	db2.wantSQL("SELECT MIN(id) FROM shop.orders", "-1")
	onlyOnPrimary("DROP TABLE shop.elsewhere")
	s.contains(db2.ok("rejoin"), "Copied all data")
	s.healthy()
}

func TestSlowCloneOfLastReplica(t *testing.T) {
	slow(t)
	s := newSite(t, options{servers: 2})
	db1, db2 := s.nodes[0], s.nodes[1]
	db1.sql(`USE shop; CREATE TABLE hits (id INT AUTO_INCREMENT PRIMARY KEY) ENGINE=MyISAM; CREATE TABLE visits (n INT) ENGINE=` + either("Aria", "MyISAM") + `;
		CREATE TABLE sessions (n INT) ENGINE=MEMORY; INSERT INTO sessions VALUES (0)`)

	const tables = "CHECKSUM TABLE shop.hits, shop.visits, shop.sessions"
	l := s.startLoad(2 * gentle)

	t.Log("tables that no snapshot covers are being written")
	ctx, stop := context.WithCancel(t.Context())
	var writer sync.WaitGroup
	defer writer.Wait()
	defer stop()

	writer.Go(func() {
		for ctx.Err() == nil {
			if _, err := db1.root.Exec("USE shop; INSERT INTO hits VALUES (); INSERT INTO visits VALUES (1); UPDATE sessions SET n=n+1; DO SLEEP(0.01)"); err != nil {
				t.Error(err)
				return
			}
		}
	})

	// Writes go on while the replica is held up in the middle of its load.
	if !db2.interruptAt(regexp.MustCompile("CREATE TABLE .orders"), 1, func(func()) { l.flows(2) }, "rejoin", "--clone") {
		t.Fatal("the clone did not load the orders")
	}

	stop()
	writer.Wait()
	s.healthy()
	s.await("the same rows", func() bool { return db1.sql(tables) == db2.sql(tables) })

	if onMySQL {
		t.Log("without performance_schema, the status says what it can't know")
		db2.start()
		db1.awaitAlarm("was not fully compared")
		db1.refuses("performance_schema", "status", "--check")
	}

	db2.write("conf.d/60-watch.cnf", "[mysqld]\n"+either("", "performance-schema=ON\n"))

	for _, write := range []string{"UPDATE shop.sessions SET n=-1", ""} {
		t.Logf("a restart empties the replica's MEMORY table; then: %q", write)
		db2.start()

		s.await("an alarm", func() bool {
			problems := db2.status().Problems
			return len(problems) == 1 && problems[0].Kind == "DIFFERS"
		})

		cure := []string{"rejoin", "--clone"}
		if write != "" { // which stops replication
			db1.sql(write)
			cure = cure[:1]
		}

		s.contains(db2.ok(cure...), "Copied all data")
		s.healthy()
		db2.wantSQL(tables, db1.sql(tables))
		db2.sql("FLUSH LOCAL TABLES")
		db1.ok("verify", "shop.sessions")
	}

	l.verify()

	t.Log("binary logs expire on the replica")
	db2.sql("SET GLOBAL binlog_expire_logs_seconds=1")
	db2.awaitExpiry()
	db2.start()
	db2.sql("SET GLOBAL binlog_expire_logs_seconds=1")
	db2.awaitExpiry()
}

func (n *node) awaitExpiry() {
	n.t.Helper()

	oldest := strings.Fields(n.sql("SHOW BINARY LOGS"))[0]
	n.await(oldest+" to expire", func() bool {
		n.sql("FLUSH LOCAL BINARY LOGS")
		_, err := os.Stat(filepath.Join(n.path("data"), oldest))
		return err != nil
	})
}
