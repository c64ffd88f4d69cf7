package mariadb_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/agent/mariadb"
	"github.com/drover-lvs/drover/test/tier"
)

func slowSite(t *testing.T, servers int) *site {
	tier.Slow(t)
	t.Parallel()
	return newSite(t, options{servers: servers})
}

// reports waits until status has a problem of this kind, and returns that status.
func (n *node) reports(kind string) (status mariadb.Status) {
	n.t.Helper()
	n.await("the problem "+kind, func() bool {
		status = n.status()
		return slices.ContainsFunc(status.Problems, func(p mariadb.Problem) bool { return p.Kind == kind })
	})
	return status
}

// awaitNote waits until the node has, or no longer has, a text in its notes.
func (n *node) awaitNote(text string, want bool) {
	n.t.Helper()
	n.await(fmt.Sprintf("%s to have %s in its notes: %t", n.name, text, want), func() bool {
		var all string
		return n.root.QueryRow("SELECT GROUP_CONCAT(value) FROM drover.notes").Scan(&all) == nil &&
			strings.Contains(all, text) == want
	})
}

func (n *node) wantWrites(status mariadb.Status, want mariadb.Writes) {
	n.t.Helper()
	if status.Writes != want {
		n.t.Fatalf("writes are %s, want %s: %v", status.Writes, want, status.Problems)
	}
}

// TestSlowAcknowledgers has db3 acknowledge commits although the others no longer list it.
func TestSlowAcknowledgers(t *testing.T) {
	s := slowSite(t, 3)
	db1, db2, db3 := s.nodes[0], s.nodes[1], s.nodes[2]
	s.healthy()

	refusesWithoutDB1 := func(why string) {
		t.Helper()
		mend := db2.isolate()
		db2.refuses(why, "failover")
		mend()
	}

	t.Log("the tables of the first release have no notes, so the accounts count")
	for _, n := range s.nodes {
		n.stopAgent()
	}

	db1.sql("DROP TABLE drover.notes")
	db2.sql("DO MASTER_GTID_WAIT('" + db1.sql("SELECT @@gtid_binlog_pos") + "')")

	for _, n := range s.except(db3) {
		n.write("drover.conf", strings.Replace(n.read("drover.conf"), fmt.Sprintf("server db3 %s\n", db3.addr), "", 1))
	}

	refusesWithoutDB1(db3.addr.String() + " is not in drover.conf")

	t.Log("the agent adds the notes, and reports the server")
	db1.startAgent()
	db2.startAgent()
	db2.awaitNote(db3.addr.String(), true)
	db2.wantWrites(db2.reports("UNLISTED"), mariadb.WritesUnproven)
	db3.sql("STOP SLAVE")
	db2.reports("UNLISTED")
	refusesWithoutDB1(db3.addr.String() + " is not in drover.conf")

	t.Log("init shuts it out")
	db3.sql("START SLAVE")
	s.await("db3 to acknowledge", func() bool { return db1.replicas() == "2" })
	db1.ok("init")
	db2.ok("init")
	db2.awaitNote(db3.addr.String(), false)
	s.healthy()

	t.Log("another replica is welcome until it turns semi-sync on")
	db1.sql("GRANT REPLICATION SLAVE ON *.* TO repl IDENTIFIED BY 'repl'")

	follow := func(semiSync int) {
		db3.sql(fmt.Sprintf("STOP SLAVE; SET GLOBAL rpl_semi_sync_slave_enabled=%d; CHANGE MASTER TO master_port=3306, master_user='repl', master_password='repl'; START SLAVE", semiSync))
		s.await("db3 to connect", func() bool { return strings.Contains(db1.sql("SHOW PROCESSLIST"), "\trepl\t") })
	}

	follow(0)
	db1.ok("status", "--check")
	follow(1)
	db1.wantWrites(db1.reports("STRANGER"), mariadb.WritesUnproven)
	db2.awaitNote("repl@", true)
	follow(0)
	db2.awaitNote("repl@", false)

	t.Log("a stranger that has left counts until init forgets it")
	follow(1)
	db2.awaitNote("repl@", true)
	db3.kill()
	s.await("db3 to be gone", func() bool { return !strings.Contains(db1.sql("SHOW PROCESSLIST"), "\trepl\t") })
	refusesWithoutDB1("the replica repl@" + db3.addr.String() + " may have acknowledged")
	db1.ok("init")
	db2.awaitNote("repl@", false)
	s.healthy()
	db1.kill()
	db2.failover()
}
