package files

import (
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/tier"
)

func TestMoveOrigin(t *testing.T) {
	c, rs1, rs2, rs3 := trio(t, "local_changes keep")
	rs1.fill("site", 3)
	c.Start()
	c.Same()
	rs2.Run("echo SITE 1 > site/1; touch -r ../rs1/site/1 site/1")
	rs1.Fails("drover files move-origin site rs2", "the origin stays rs1: rs2 differs in 1 (content)")
	rs1.Fails("drover files move-origin site rs9", "expected rs1 or rs2 or rs3")
	rs1.Fails("drover files move-origin site rs2 --force", "run this on rs2")
	rs2.Run("drover files heal site")

	rs3.away(func() {
		rs2.Run("drover files move-origin site rs2", "the origin is now rs2, in epoch 2", "rs3 follows later")
		rs1.StopAgent(unix.SIGKILL)
		rs2.StopAgent(unix.SIGKILL)
	})

	rs1.StartAgent()
	rs1.Fails("drover files sync", "run this on rs2")
	rs2.StartAgent()
	rs2.Run("echo second > site/2")
	c.Same()
	rs3.Run("cat site/2", "second")
}

func TestSlowOldOriginReturns(t *testing.T) {
	tier.Slow(t)

	c, rs1, rs2, rs3 := trio(t)
	rs1.fill("site", 3)
	c.Start()
	c.Same()

	rs1.away(func() {
		rs2.Fails("drover files move-origin site rs2", "--force")
		rs2.Run("drover files move-origin site rs2 --force; echo new > site/1; drover files sync || true")
		rs1.Run("echo stale > site/1; echo unsent > site/4")
		rs2.StopAgent(unix.SIGKILL)
		rs3.StopAgent(unix.SIGKILL)
		rs3.StartAgent()
	})

	rs1.Await("drover files status", "origin rs2, epoch 2") // only rs3 can have told it
	rs3.Run("cat site/1", "new")
	rs2.StartAgent()
	c.Same()
	rs1.Run("cat site/1 state/files/trees/site/trash/*/*", "new", "stale", "unsent")
}

func TestTwoOrigins(t *testing.T) {
	c, rs1, rs2 := pair(t, "@rs2 origin rs2")
	for _, s := range c.Servers {
		s.Run("echo " + s.Name + " > site/page")
		s.StartAgent()
	}

	rs1.Run("drover files key > ../card1")
	rs2.Run("drover files key > ../card2; drover files trust < ../card1")
	rs1.Run("cat ../card? | drover files trust")

	for _, s := range c.Servers {
		s.Fails("drover files sync", "two origins in epoch 1")
		s.Run("cat site/page", s.Name)
	}

	rs2.Run("drover files move-origin site rs2 --force; cat ../rs1/site/page", "epoch 2 rs2")
}

func TestReleases(t *testing.T) {
	c, rs1, rs2 := pair(t, "releases 2")
	c.disk(rs2.Home, "8m")
	rs1.fill("build", 30)
	c.Start()

	release := func(version string) string {
		return "echo " + version + " > build/version; drover files release site build"
	}
	for _, version := range []string{"one", "two", "three"} {
		rs1.Run(release(version), "is live")
		rs2.Run("cat site/current/version", version)
	}

	c.Same()
	rs2.has(62)
	rs1.Run("drover files rollback site; cat ../rs2/site/current/version", "release 2 is live two")
	rs1.Fails("drover files rollback site", "no earlier release")
	rs1.Fails("drover files release site .", "does not contain the tree")
	rs2.Fails("drover files release site ../rs1/build", "run this on rs1")

	// A server that lacks one file keeps serving its old release, even when the origin has removed that.
	rs1.Run("head -c 9M /dev/urandom > build/video")
	rs1.Fails(release("four"), "nothing was released", "no space left")
	rs1.Run("cat site/current/version", "two")
	rs1.Run(release("four")+" --force; "+release("five")+" --force", "rs2 follows later", "moved release 2 to the trash")
	rs1.Fails("drover files sync")
	rs2.Run("cat site/current/version; mount -o remount,size=64m "+rs2.Home, "two")
	c.Same()
}

func TestStagedReleases(t *testing.T) {
	c, rs1, rs2 := pair(t, "releases 2")
	rs1.fill("build", 3)
	c.Start()

	const stage, state = "drover files release site build --stage", "echo $(readlink site/current) of $(ls site/releases)."
	rs1.Run("drover files release site build; "+stage, "release 2 is staged")
	rs2.Run(state, "releases/1 of 1 2.")
	rs1.Run(stage, "release 3 is staged", "moved release 2 to the trash")
	rs1.Fails("drover files switch site 2", "no release 2")
	rs1.Run("drover files switch site 3; "+stage+"; drover files switch site 3; "+state, "releases/3 of 1 3 4.")
	rs1.Run("drover files switch site 4", "release 4 is live", "moved release 1 to the trash")
	c.Same()
	rs2.Run(state, "releases/4 of 3 4.")
}
