package files

import (
	"fmt"
	"testing"

	"github.com/drover-lvs/drover/test/tier"
)

// update is what WordPress does to install or update a plugin.
const update = `cd site; mkdir -p upgrade/p/{lib/deep,v%[1]d}; for i in {1..10}; do echo %[1]d $i | tee upgrade/p/{.,lib/deep,v%[1]d}/$i; done
touch .maintenance; rm -rf plugins/p; cp -r upgrade/p plugins; sleep 0.1; rm -r upgrade/p .maintenance`

func TestSlowSharedUpdates(t *testing.T) {
	tier.Slow(t)

	c, rs1, _, _ := trio(t, "shared")
	rs1.fill("site/plugins/p", 12)
	rs1.fill("site/core", 100)
	c.Start()
	c.Same()

	for i := range 4 {
		c.Servers[(i+1)%3].Run(fmt.Sprintf(update, i))
		c.Same()
		rs1.Run("cd site; echo $(ls -A . upgrade plugins/p/v*/1).", fmt.Sprintf("plugins/p/v%d/1 .: core plugins upgrade upgrade:.", i))
		rs1.has(130)
		if i%2 == 1 {
			c.Servers[i%3].Run("rm -r site/plugins/p")
			c.Same()
			rs1.Run("test ! -e site/plugins/p")
		}
	}
}

func TestSharedWhileAway(t *testing.T) {
	c, rs1, rs2, rs3 := trio(t, "shared")
	rs1.fill("site", 5)
	rs1.fill("site/album", 2)
	c.Start()
	c.Same()

	rs1.away(func() {
		rs2.Run("cd site; rm -r 1 2 album; echo loser > 3; mv 4 four")
		c.Same(rs2, rs3)
		rs1.Run("cd site; echo edited > 2; echo winner > 3; echo new > album/new; rm 5")
	})

	c.Same()
	rs3.Run("cd site; cat 2 3 four album/new", "edited winner site 4 new")
	rs3.has(4)
	rs3.Run("cat ../rs[23]/state/files/trees/site/trash/*-conflict/3", "loser")
	rs1.Await("drover files status", "1 file lost a conflict")

	rs2.away(func() { rs2.Run("rm -r site/*") })
	c.Same()
	rs2.has(4)

	rs2.fill("site/old", 30)
	c.Same()
	rs3.frozen(func() { rs3.Run("rm -r site/*") })
	rs3.Await("drover files status", "Paused: 34 of 34 files were deleted on rs3")
	rs3.Run("drover files heal site")
	c.Same()
	rs1.has(34)
}

func TestSlowTombstonesExpire(t *testing.T) {
	tier.Slow(t)

	c, rs1, rs2, rs3 := trio(t, "shared", "rescan 1s")
	rs1.fill("site", 5)
	c.Start()
	c.Same()

	const dropped = "grep dropped state/files/trees/site/state.json"
	rs3.away(func() {
		rs3.Run("mkdir image; cp -a site state image")
		rs2.Run("rm site/[12]")
		c.Same(rs1, rs2)
		rs1.Run("sleep 3; ! " + dropped)
	})

	for _, s := range c.Servers {
		s.Await(dropped)
	}

	rs3.away(func() { rs3.Run("rm -r site state; mv image/* .; echo new >site/new") })
	c.Same()
	rs1.Run("echo $(ls site).", "3 4 5 new.")
	rs1.has(4)
	rs3.Run("ls state/files/trees/site/trash/*-rescued", "1 2")
}
