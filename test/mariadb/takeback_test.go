package mariadb_test

import (
	"fmt"
	"net/netip"
	"testing"

	"github.com/drover-lvs/drover/internal/agent/mariadb"
	"github.com/drover-lvs/drover/internal/lab"
)

// TestSlowFailedCommands runs without agents, which would repair what a command leaves behind.
func TestSlowFailedCommands(t *testing.T) {
	s := slowSite(t, 2)
	db1, db2 := s.nodes[0], s.nodes[1]
	s.healthy()

	l := s.startLoad(2 * gentle)
	db1.stopAgent()
	db2.stopAgent()
	db1.sql("SET GLOBAL event_scheduler=ON")

	unchanged := func() {
		t.Helper()
		const query = "SELECT @@read_only IN ('0', 'OFF'), @@rpl_semi_sync_master_enabled, @@rpl_semi_sync_slave_enabled, name, alone FROM drover.state"
		s.contains(db1.sql(query)+" "+db1.sql("SELECT @@event_scheduler"), "1\t1\t0\tdb1\t0 ON")
		s.contains(db2.sql(query), "0\t0\t1\tdb1\t0")
		l.flows(2)
	}

	refuseRecord := func(n *node, when string) func() {
		n.force("SET sql_log_bin=0; CREATE TRIGGER drover.no BEFORE " + when + " ON drover.state FOR EACH ROW SIGNAL SQLSTATE '45000'")
		return func() { n.force("SET sql_log_bin=0; DROP TRIGGER drover.no") }
	}

	t.Log("the new primary can't record its epoch")
	undo := refuseRecord(db2, "INSERT")
	db1.refuses("db1 stays the primary", "switchover")
	undo()
	unchanged()

	t.Log("the old primary can't replicate from the new one")
	account := fmt.Sprintf("SET sql_log_bin=0; ALTER USER drover_replica@'%s' ACCOUNT ", db1.addr)
	db2.force(account + "LOCK")
	db1.refuses("no server can replicate from db2", "switchover")
	db2.force(account + "UNLOCK")
	unchanged()

	t.Log("alone can't record itself")
	undo = refuseRecord(db1, "UPDATE")
	db1.refuses("record whether it is alone", "alone")
	undo()
	unchanged()

	db1.startAgent()
	db2.startAgent()
	l.verify()
}

func TestSlowFullPrimary(t *testing.T) {
	s := slowSite(t, 2)
	db1, db2 := s.nodes[0], s.nodes[1]
	s.healthy()
	db1.stopAgent()
	s.must(s.lab.StopServer(t.Context(), lab.Director))
	db1.sql("GRANT ALL ON *.* TO boss IDENTIFIED BY 'boss'; SET GLOBAL max_connections=10")

	// An account with all privileges also takes the connection that MariaDB keeps for root.
	clients := s.client(lab.Client, "tcp", netip.AddrPortFrom(db1.addr, 3306).String(), "boss", "boss")
	fill := func() {
		for conn, err := clients.Conn(t.Context()); err == nil; conn, err = clients.Conn(t.Context()) {
			t.Cleanup(func() { conn.Close() })
		}
	}

	s.await("a full server", func() bool {
		fill()
		return db1.root.Ping() != nil
	})

	db1.startAgent()
	s.must(s.lab.StartServer(t.Context(), lab.Director))
	s.awaitPool(s.writer, "db1")
	s.healthy() // so the heartbeat runs
	db2.kill()
	db1.ok("alone", "--force")
	db1.wantWrites(db1.status(), mariadb.WritesAlone)
	if db1.root.Ping() == nil {
		t.Error("the server was not full")
	}
}
