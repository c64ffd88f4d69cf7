package mariadb_test

import (
	"testing"

	"github.com/drover-lvs/drover/test/release"
	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowReleasedCluster upgrades the servers of a cluster that 0.2.0 has set up, one after the
// other, while clients write.
func TestSlowReleasedCluster(t *testing.T) {
	onlyMariaDB(t, "no release has managed MySQL")
	tier.Slow(t)
	t.Parallel()
	s := newSite(t, options{servers: 3, release: release.Program(t, release.V020)})
	db1, db2, db3 := s.nodes[0], s.nodes[1], s.nodes[2]
	upgrade := func(n *node) {
		n.stopAgent()
		n.program = "drover"
		n.startAgent()
	}
	s.healthy()
	l := s.startLoad(2 * gentle)

	t.Log("each version moves the primary to the other")
	upgrade(db2)
	db2.ok("switchover", "--to", "db2")
	s.healthy()
	l.flows(2)
	db1.ok("switchover", "--to", "db1")
	s.healthy()
	l.flows(2)

	t.Log("this version fails over from a primary of 0.2.0")
	upgrade(db3)
	db1.kill()
	db2.failover()
	l.flows(2)
	upgrade(db1)
	db1.start()
	db1.ok("rejoin")
	s.healthy()
	l.verify()
}
