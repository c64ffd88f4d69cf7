package files

import (
	"fmt"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/tier"
)

func TestDeletionGuard(t *testing.T) {
	c, rs1, rs2 := pair(t)
	rs1.fill("site/a", 60)
	rs1.fill("site/b", 40)
	c.Start()
	c.Same()

	rs1.frozen(func() { rs1.Run("rm -rf site/a") })
	rs1.Await("drover files status", "Paused: 60 of 100 files")
	rs1.Run("drover agent logs; drover files status", "drover files confirm site", "rs2 syncing")
	rs1.away(func() { rs1.Run("echo edited > site/b/1") })
	rs1.Fails("drover files sync", "60 of 100 files")
	rs2.Run("cat site/b/1", "edited")
	rs2.has(100)
	rs1.Run("drover files heal site", "healed 61")
	c.Same()
	rs1.has(100)

	rs1.frozen(func() { rs1.Run("rm -rf site/a; ln -s b site/a") })
	rs1.Fails("drover files sync", "60 of 100 files")
	rs2.has(100)
	rs2.Fails("drover files confirm site", "run this on rs1")
	rs1.Run("drover files confirm site", "60 files")
	c.Same()
	rs2.Run("drover files trash site a/7; cat state/files/trees/site/trash/*/{a/7,b/1}", "9 B a/7", "site/a 7", "site/b 1")

	c.Configure("trash 1s")
	rs2.Run("drover agent reload")
	rs2.Await("drover files trash site", "nothing found")
}

func TestSlowGradualDeletionAcrossCrashes(t *testing.T) {
	tier.Slow(t)

	c, rs1, rs2 := pair(t)
	rs1.fill("site", 100)
	c.Start()
	c.Same()

	for i := 1; i < 60; i += 6 {
		rs1.Run(fmt.Sprintf("rm site/{%d..%d}; drover files sync || true", i, i+5))
		rs1.StopAgent(unix.SIGKILL)
		rs1.StartAgent()
	}

	rs1.Await("drover files status", "Paused")
	rs2.Run("test $(ls site | wc -l) -ge 75")
}

func TestEmptyOrigin(t *testing.T) {
	c, rs1, rs2 := pair(t, "max_delete 100%")
	rs1.fill("site", 3)
	c.Start()
	c.Same()
	rs1.away(func() { rs1.Run("rm -r site") })
	rs1.Fails("drover files sync", "does not exist")
	rs1.Fails("mkdir site; drover files sync", "3 of 3 files")
	rs1.away(func() { rs1.Run("rm -r state/files/trees") })
	rs1.Fails("drover files sync", "is empty on the origin")
	rs2.has(3)
	rs2.Run("drover files move-origin site rs2 --force")
	c.Same()
	rs1.has(3)
}

// A reinstalled origin has no memory of the site, and only the web server's default page.
func TestSlowReinstalledOrigin(t *testing.T) {
	tier.Slow(t)

	c, rs1, rs2 := pair(t)
	rs1.fill("site/shop", 50)
	c.Start()
	c.Same()
	rs1.away(func() { rs1.Run("rm -r state site/*; echo It works > site/index.html") })
	c.Setup()
	rs1.Await("drover files status", "50 of 51 files on rs2 are unknown to the origin")
	rs2.has(51)
	rs2.Run("drover files heal site")
	c.Same()
}

func TestMissingMount(t *testing.T) {
	for _, row := range []struct{ name, folder string }{{"origin", "rs1/site"}, {"subfolder", "rs1/site/media"}, {"receiver", "rs2/site"}} {
		t.Run(row.name, func(t *testing.T) {
			c, rs1, rs2 := pair(t, "max_delete 100%")
			mount := c.Folder + "/" + row.folder
			rs1.Run("mkdir -p ../aside " + mount + "; touch " + mount + "/below")
			c.disk(mount, "4m")
			rs1.fill("site/media", 5)
			c.Start()
			c.Same()
			t.Cleanup(func() { _ = unix.Unmount(c.Folder+"/aside", unix.MNT_DETACH) })

			rs1.Run("mount --bind " + mount + " ../aside; umount -l " + mount)
			rs1.Fails("drover files sync", "is not mounted")
			rs1.away(func() {})
			rs1.Fails("drover files sync", "is not mounted")
			rs1.Run("test $(ls " + mount + ") = below; mount --bind ../aside " + mount + "; echo new > site/media/new")
			c.Same()
			rs2.Run("drover files trash site", "nothing found")
			if row.name == "subfolder" {
				rs1.Run("umount -l site/media; drover files confirm site", "going on without")
				c.Same()
			}
		})
	}
}

func TestSlowDrift(t *testing.T) {
	tier.Slow(t)

	const vandalize = "cd site; echo wrong > 1; rm 2; chmod 777 3; echo own > $'\\xd6\\n'; rm -r lib"
	c, rs1, rs2 := pair(t, "local_changes keep")
	rs1.fill("site", 3)
	rs1.fill("site/lib", 1)
	c.Start()
	c.Same()
	rs2.Run(vandalize)
	rs1.Await("drover files status", "rs2 changed", "6 local changes: content 1 missing 2 attributes 3")
	rs2.away(func() {})
	rs1.Run("echo new > site/lib/new; drover files sync")
	rs1.Fails("drover files diff", `content 1 missing 2 attributes 3 missing lib/1 extra \xd6\n`)
	rs2.Run("drover files heal site; cat state/files/trees/site/trash/*/*", "wrong", "own")
	c.Same()

	rs2.away(func() { c.Configure() })
	rs2.Run(vandalize)
	c.Same()
	rs2.Run("drover agent logs; cat site/1", "changed on rs2, which is not the origin", "site 1")
	rs1.Await("drover files status", "rs2: undid", "make the tree shared")
}
