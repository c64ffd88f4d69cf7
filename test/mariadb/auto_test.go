package mariadb_test

import (
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowAutoFailover runs each main fault once on a pair. Nobody types a command.
func TestSlowAutoFailover(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	s := newAutoSite(t, 2, "failover_limit 1000 10s")
	for i, f := range singleFaults {
		if f.main {
			s.try(f, uint64(i), 8*time.Second)
		}
	}
}

// TestSlowAutoFailoverWaits runs the cases in which Drover must not replace the primary.
func TestSlowAutoFailoverWaits(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	s := newAutoSite(t, 2, "failover_limit 1 1h")
	db1 := s.healthy()
	db2 := s.nodes[1]
	l := s.startLoad(gentle)

	db1.takeOrders()
	s.contains(db1.checkFailover(), "the primary db1 works")
	s.healthy()

	// db2 is still a witness, and has not heard that db1 went on without it.
	mend := s.machines[db2].Cut(s.machines[db1])
	db1.awaitAlarm("commits alone with the cluster's consent")
	l.flows(5)
	db1.crash()() // it resumes alone
	l.flows(5)
	db1.kill()
	mend()
	db2.awaitAlarm("Drover waits: commits could be lost: db1 may have committed alone")
	db2.refuses("db1 may have committed alone", "failover")
	db1.start()
	if s.healthy() != db1 {
		t.Fatal("db2 has taken over")
	}

	s.director.cluster("pause")
	db2.awaitReason("paused")
	db1.kill()
	db2.awaitAlarm("Drover waits: the cluster is paused")
	s.director.cluster("resume")
	s.awaitPool(s.writer, "db2")
	db1.start()
	db1.awaitAlarm("db1 is a replica of db2")
	db1.awaitReason("failover_limit 1 1h is reached")
	db1.awaitSQL("SELECT JSON_LENGTH(value) FROM drover.notes WHERE name='failovers'", "1")

	// An order is not bound by the limit, but needs the same votes.
	db2.kill()
	db1.awaitAlarm("Drover waits: failover_limit 1 1h is reached")
	s.contains(db1.checkFailover(), `"from"`)
	db1.orderFailover()
	db2.start()

	for _, n := range s.nodes {
		n.write("drover.conf", strings.Replace(n.read("drover.conf"), "failover auto", "failover manual", 1))
		n.in(n.host, "drover", "agent", "reload")
	}

	db2.ok("rejoin")
	s.await("the end of the terms", func() bool {
		return db2.sql("SELECT COUNT(*) FROM drover.notes WHERE name='terms'") == db2.sql("SELECT 0")
	})
	l.verify()
}
