package files

import (
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/release"
	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowReleasedTree upgrades the servers of a merging tree from 0.2.0, one after the other.
func TestSlowReleasedTree(t *testing.T) {
	tier.Slow(t)
	c, rs1, rs2, rs3 := trio(t, "merge")
	old := release.Program(t, release.V020)
	rs1.Program = old
	rs2.Program = old
	rs3.Program = old
	upgrade := func(s *Server) { s.away(func() { s.Program = program }) }
	rs1.fill("site/a", 60)
	c.Start()
	c.Same()

	t.Log("the record of a deletion and the trash outlive the upgrade")
	rs3.StopAgent(unix.SIGTERM)
	rs1.Run("rm site/a/1")
	c.Same(rs1, rs2)
	upgrade(rs2)
	rs2.Run("drover files trash site a/1", "a/1")

	t.Log("files travel between the versions, in both directions")
	rs1.fill("site/from-old", 3)
	rs2.fill("site/from-new", 3)
	c.Same(rs1, rs2)
	upgrade(rs1)
	rs3.StartAgent()
	c.Same()
	rs3.has(65)

	t.Log("the epoch is shared with 0.2.0, and its pause outlives the upgrade")
	rs1.Await("drover files move-origin site rs3", "epoch 2")
	rs3.frozen(func() { rs3.Run("rm -r site/a") }) // the guard would let the first files of a slow rm through
	rs3.Await("drover files status", "Paused")
	upgrade(rs3)
	rs3.Await("drover files status", "Paused", "epoch 2")
	rs1.has(65)
	rs3.Run("drover files confirm site")
	c.Same()
	rs1.has(6)
}
