package mariadb_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lab/database"
)

func onlyMySQL(t *testing.T) {
	if !onMySQL {
		t.Skip("runs in make test-mysql")
	}
	t.Parallel()
}

// waitingOrder starts a commit that no replica acknowledges, and returns the channel for its result.
func (n *node) waitingOrder(id int) <-chan error {
	result := make(chan error, 1)
	go func() {
		_, err := n.root.Exec(fmt.Sprintf("INSERT INTO shop.orders VALUES (%d)", id))
		result <- err
	}()

	n.await("the order in the binary log", func() bool {
		logs := strings.Split(n.sql("SHOW BINARY LOGS"), "\n")
		events := n.sql("SHOW BINLOG EVENTS IN '" + strings.Fields(logs[len(logs)-1])[0] + "'")
		return strings.Contains(events[max(0, len(events)-1000):], "(shop.orders)")
	})

	return result
}

// TestMySQLTraps runs the situations in which MySQL loses data without an error.
func TestMySQLTraps(t *testing.T) {
	onlyMySQL(t)
	s := newSite(t, options{servers: 2})
	db1, db2 := s.nodes[0], s.nodes[1]
	db1.sql(`USE shop; CREATE TABLE hits (n INT) ENGINE=MyISAM; INSERT INTO hits VALUES (7);
		CREATE EVENT nightly ON SCHEDULE EVERY 1 DAY DO DO 1; CREATE USER 'debian-sys-maint'@localhost IDENTIFIED BY 'two'`)
	s.healthy()
	db1.force("SET sql_log_bin=0; ALTER USER 'debian-sys-maint'@localhost IDENTIFIED BY 'one'")
	db2.wantSQL("SELECT @@super_read_only, retry_count FROM mysql.slave_master_info", "1\t0") // 0: it never gives up

	t.Log("a replica that does not apply the last commits in time is not promoted")
	release := db2.hold("FLUSH TABLES shop.orders WITH READ LOCK")
	db1.interruptAt(shutting, 1, func(func()) { db1.insertOrders(1, 1) }, "switchover")
	release()
	if s.healthy() != db1 {
		t.Fatal("db2 has taken over without the last commit")
	}

	t.Log("the primary's stop reports no waiting commit as done")
	db1.stopAgent()
	mend := db1.isolate()
	result := db1.waitingOrder(2)
	db2.failover()
	db1.ok("step-down", "--quiet", "--stopping")
	db1.signal(unix.SIGTERM)
	if <-result == nil {
		t.Fatal("the client was told that its commit has succeeded")
	}
	mend()

	t.Log("crash recovery completes that commit, and rejoin finds it")
	db1.start()
	db1.wantSQL("SELECT MAX(id) FROM shop.orders", "2")
	s.contains(db1.ok("rejoin"), "Saved 1 transaction ")
	s.contains(db1.rescued(), "@1=2")
	db1.wantSQL("SELECT MAX(id) FROM shop.orders", "1")

	t.Log("the clone has the rows of MyISAM, runs no event, and keeps the package's password")
	db1.wantSQL("SELECT n, @@super_read_only FROM shop.hits", "7\t1")
	db1.wantSQL("SELECT status LIKE '%SIDE_DISABLED' FROM information_schema.events", "1")
	s.must(s.client(db1.host, "unix", db1.path("socket"), "debian-sys-maint", "one").Ping())

	t.Log("the agent restores super_read_only, and messages name MySQL")
	db1.startAgent()
	db1.sql("SET GLOBAL super_read_only=0")
	db1.awaitSQL("SELECT @@super_read_only", "1")
	s.healthy()
	db1.kill()
	s.contains(strings.Join(strings.Fields(db2.ok("status")), " "), "start MySQL there and check port 3307; a new server needs: drover mysql init")
}

// TestMySQLSettingsThatLoseRows changes what a site may change after init.
func TestMySQLSettingsThatLoseRows(t *testing.T) {
	onlyMySQL(t)
	s := newSite(t, options{servers: 2})
	db1, db2 := s.nodes[0], s.nodes[1]
	s.healthy()

	reports := func(text string) {
		s.await("the problem "+text, func() bool { return strings.Contains(fmt.Sprint(db1.status().Problems), text) })
	}
	const filter = "STOP REPLICA SQL_THREAD; CHANGE REPLICATION FILTER REPLICATE_IGNORE_DB=(%s); START REPLICA"
	for _, c := range []struct{ do, undo, want string }{
		{fmt.Sprintf(filter, "shop"), fmt.Sprintf(filter, ""), "db2 has replicate_ignore_db"},
		{"SET PERSIST_ONLY read_only=0", "RESET PERSIST", "db2 has SET PERSIST read_only"},
		{"SET GLOBAL binlog_error_action=IGNORE_ERROR", "SET GLOBAL binlog_error_action=DEFAULT", "db2 has binlog_error_action"},
	} {
		db2.sql(c.do)
		reports(c.want)
		db2.sql(c.undo)
	}

	t.Log("a dump from a server with GTIDs reaches no replica")
	const load = "SET sql_log_bin=0; SET GLOBAL gtid_purged='+aaaaaaaa-0000-0000-0000-000000000000:%d'; "
	db1.sql(fmt.Sprintf(load, 1) + `INSERT INTO shop.orders WITH RECURSIVE n (i) AS (SELECT 1 UNION SELECT i+1 FROM n WHERE i<300) SELECT i FROM n;
		SET GLOBAL log_bin_trust_function_creators=1; CREATE FUNCTION shop.one() RETURNS INT RETURN 1`)
	reports("db2 misses transactions that db1 has not logged")

	t.Log("a clone repairs that, whatever the primary's defaults for sessions are")
	const showKeys = "SET GLOBAL show_gipk_in_create_table_and_information_schema="
	db1.sql(showKeys + "0, GLOBAL sql_select_limit=200")
	db2.refuses("db1 hides generated primary keys", "rejoin", "--clone")
	db1.sql(showKeys + "1")
	db2.ok("rejoin", "--clone")
	db2.wantSQL("SELECT COUNT(*), shop.one(), @@log_bin_trust_function_creators FROM shop.orders", "300\t1\t0")
	s.healthy()

	t.Log("a failover does not pass over such a dump")
	db1.sql(fmt.Sprintf(load, 2) + "INSERT INTO shop.orders VALUES (301)")
	db2.awaitSQL("SELECT @@rpl_semi_sync_replica_enabled", "0")
	db1.kill()
	db2.refuses("binary log was reset or bypassed", "failover")
}

// TestMySQLReusesNoGTID loses a commit that a silent replica has. If the old primary gave its GTID
// to another commit, that replica would skip the new one.
func TestMySQLReusesNoGTID(t *testing.T) {
	onlyMySQL(t)
	s := newSite(t, options{servers: 3})
	db1, db2, db3 := s.nodes[0], s.nodes[1], s.nodes[2]
	s.healthy()
	db2.sql("STOP SLAVE IO_THREAD")
	db1.insertOrders(1, 1)
	db3.awaitSQL(countOrders, "1")
	db3.kill()
	db1.kill()
	db2.failover("--accept-loss")
	db1.start()

	old := db1.sql("SELECT @@server_uuid")
	db1.ok("rejoin")
	if db1.sql("SELECT @@server_uuid") == old {
		t.Error("db1 has kept its UUID")
	}

	db1.ok("switchover", "--to", "db1")
	db1.insertOrders(2, 9)
	db3.start()
	s.contains(db3.ok("rejoin"), "Saved 1 transaction ")
	db3.wantSQL("SELECT MIN(id), COUNT(*) FROM shop.orders", "2\t8")
}

func TestMySQLRefusals(t *testing.T) {
	onlyMySQL(t)
	s := bareSite(t, options{servers: 2})
	db1, db2 := s.nodes[0], s.nodes[1]
	db1.start()

	for _, c := range []struct{ do, undo, want string }{
		{"INSTALL PLUGIN rpl_semi_sync_master SONAME 'semisync_master.so'", "UNINSTALL PLUGIN rpl_semi_sync_master", "the old plugin rpl_semi_sync_master"},
		{"SET PERSIST read_only=0", "RESET PERSIST", "RESET PERSIST read_only"},
		{"CHANGE REPLICATION SOURCE TO source_host='192.0.2.12' FOR CHANNEL 'x'", "RESET REPLICA ALL", `the replication channel "x"`},
	} {
		_, err := db1.root.Exec(c.do)
		s.must(err)
		db1.refuses(c.want, "init", "--primary")
		_, err = db1.root.Exec(c.undo)
		s.must(err)
	}

	db1.write("conf.d/filter.cnf", "[mysqld]\nreplicate-do-db=shop\n")
	db1.refuses("replicate_do_db is set", "init", "--primary")
	s.must(os.Remove(db1.path("conf.d/filter.cnf")))

	t.Log("a plugin that is installed already, and a password policy, are no obstacle")
	db1.sql("INSTALL PLUGIN rpl_semi_sync_source SONAME 'semisync_source.so'; INSTALL COMPONENT 'file://component_validate_password'")
	db1.ok("init", "--primary")
	db2.copySecret()

	t.Log("a copy of the machine has the same UUID")
	db2.write("data/auto.cnf", db1.read("data/auto.cnf"))
	db2.start()
	db2.refuses("the same server_uuid", "init")
	db2.kill()

	t.Log("MariaDB can't join")
	t.Cleanup(db2.kill)

	s.must(os.Mkdir(db2.path("other"), 0o700))
	s.must(database.InstallMariaDB(t.Context(), db2.path("other")))
	db2.write("my.cnf", strings.Replace(myCnf, "DIR/data", "DIR/other", 1))
	db2.write("restart", restartScript)
	db2.start()
	db2.refuses("db1 runs MySQL and db2 runs MariaDB: all servers need the same one", "init")
}
