package mariadb_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/agent/mariadb"
	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowUpkeep types statements on replicas that MariaDB logs, although they change no row.
func TestSlowUpkeep(t *testing.T) {
	s := slowSite(t, 3)
	db1, db2, db3 := s.nodes[0], s.nodes[1], s.nodes[2]
	l := s.startLoad(2 * gentle)

	t.Log("the agent repairs the replica, which can then be promoted and followed")
	db2.force("FLUSH PRIVILEGES; ANALYZE TABLE shop.orders; USE shop; OPTIMIZE TABLE orders")
	db2.awaitAlarm("from its history")
	s.healthy()
	s.contains(db2.ok("switchover", "--to", "db2"), "Replicas: db1, db3.")

	t.Log("so does rejoin, on a server that was the primary")
	db1.stopAgent()
	db1.sql("FLUSH PRIVILEGES")
	s.contains(db1.ok("rejoin", "--json"), `"cloned": false`)

	t.Log("and so does a failover, with orders that are only in that server's relay log")
	db1.force("STOP SLAVE SQL_THREAD; ANALYZE TABLE shop.orders" + either("; START SLAVE SQL_THREAD", ""))
	db3.sql("DO MASTER_GTID_WAIT('" + db1.sql(either("SELECT @@gtid_slave_pos", "SELECT GTID_SUBTRACT(@@gtid_executed, CONCAT(@@server_uuid, ':1-999999'))")) + "'); STOP SLAVE IO_THREAD")
	l.flows(3)
	db2.kill()
	db1.failover("--to", "db1")
	db1.startAgent()
	db2.start()
	db2.ok("rejoin")
	db3.ok("rejoin")

	t.Log("a row among the upkeep is not forgotten")
	db3.force("FLUSH PRIVILEGES; INSERT INTO shop.orders VALUES (-3); FLUSH PRIVILEGES")
	db3.awaitAlarm(either("has stopped applying", "has transactions of its own, so"))
	s.contains(db3.ok("rejoin", "--json"), `"cloned": true`)
	s.contains(db3.rescued(), "@1=-3")
	l.verify()
}

// Without gtid_strict_mode a replica goes on after its upkeep, which stays in its history.
func TestSlowTakeOverAfterUpkeep(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	s := bareSite(t, options{servers: 2})
	db1, db2 := s.nodes[0], s.nodes[1]

	for i, n := range s.nodes {
		n.write("conf.d/50-server.cnf", fmt.Sprintf("[mysqld]\nbind-address=0.0.0.0\nserver-id=%d\nlog-bin=mysql-bin\n%s",
			i+1, either("", "gtid-mode=ON\nenforce-gtid-consistency\n")))
		n.start()
	}

	caughtUp := func() { db2.sql("DO MASTER_GTID_WAIT('" + db1.sql("SELECT @@gtid_binlog_pos") + "')") }
	db1.sql("GRANT REPLICATION SLAVE ON *.* TO repl IDENTIFIED BY 'repl';" + shop)
	db2.sql(fmt.Sprintf("CHANGE MASTER TO master_host='%s', master_user='repl', master_password='repl', master_connect_retry=1; START SLAVE", db1.addr))
	caughtUp()
	db2.sql("FLUSH PRIVILEGES; FLUSH BINARY LOGS; ANALYZE TABLE shop.orders")
	db1.insertOrders(1, 9)
	db1.ok("init", "--primary", "--yes")
	db1.startAgent()
	db2.copySecret()
	caughtUp()

	out := db2.ok("init", "--yes", "--json")
	if !strings.Contains(out, `"clone": false`) || strings.Contains(out, "rescued") {
		t.Errorf("the replica was cloned: %s", out)
	}

	db2.startAgent()
	s.healthy()
	s.contains(db2.ok("switchover"), "Replicas: db1.")
}

func TestSlowReplicaProvesNothing(t *testing.T) {
	s := slowSite(t, 2)
	db1, db2 := s.nodes[0], s.nodes[1]
	s.healthy()

	refusesWithoutDB1 := func(why string) {
		t.Helper()
		mend := db2.isolate()
		db2.refuses(why, "failover")
		mend()
	}

	t.Log("a replica that can't apply")
	db2.force("SET sql_log_bin=0; INSERT INTO shop.orders VALUES (1)")
	db1.sql("INSERT INTO shop.orders VALUES (1)")
	db1.wantWrites(db1.reports("BROKEN"), mariadb.WritesUnproven)
	db2.awaitAlarm("a failover can't rely on it")
	refusesWithoutDB1("db2 has stopped applying")

	t.Log("a failover that fails leaves it listening")
	mend := db2.isolate()
	db2.refuses("fix that without restarting", "failover", "--accept-loss")
	mend()
	db1.sql("INSERT INTO shop.orders VALUES (2)")
	db2.force("SET sql_log_bin=0; DELETE FROM shop.orders; START SLAVE SQL_THREAD")
	s.healthy()

	t.Log("RESET MASTER on the primary, which then passes the replica's position")
	db1.ok("alone")
	db2.sql("STOP SLAVE IO_THREAD")

	s.await("RESET MASTER", func() bool {
		_, err := db1.root.Exec(db1.resetBinlog())
		return err == nil
	})

	db2.sql("START SLAVE IO_THREAD")
	db2.awaitAlarm("as after RESET MASTER")
	db1.insertOrders(10, 2000)
	db2.refuses("--clone", "rejoin")
	db1.refuses("no working replica", "switchover")
	refusesWithoutDB1("binary log was reset")
	db2.ok("rejoin", "--clone")
	_, _ = db1.drover("alone", "--end") // the agent may have ended it
	s.healthy()
	if got := db2.sql("SELECT COUNT(*) FROM shop.orders"); got != "1993" {
		t.Errorf("the replica has %s orders, want 1993", got)
	}
}
