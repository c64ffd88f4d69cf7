//go:build lamp

package lamp

import (
	"path/filepath"
	"testing"

	"github.com/drover-lvs/drover/internal/cli/version"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/debian"
	"github.com/drover-lvs/drover/internal/lab/lamp"
	"github.com/drover-lvs/drover/internal/text/shell"
	"github.com/drover-lvs/drover/test/manual"
	"github.com/drover-lvs/drover/test/release"
)

// TestSoakDeployWayBack upgrades a site of the previous release, takes it back by the guide's steps, and upgrades it
// again. Visitors post all the while, and lose nothing.
func TestSoakDeployWayBack(t *testing.T) {
	oldProgram := release.Program(t, release.V040)
	oldPackage := filepath.Join(release.Packages(t, release.V040), "drover_0.4.0_amd64.deb")
	withOld := "PATH=" + shell.Quote(filepath.Dir(oldProgram)) + ":$PATH\n"

	s := bareMachines(t, "back", 3, debian.Bookworm, true)
	defer logsOnFailure(t, s)
	copyFolder(t, s, lab.Client, oldProgram)
	deploy(t, s, withOld+twoCommands("--app wordpress", 3))
	visitors := startPosting(t, s)

	expectRuns := func(step, want string) {
		t.Helper()
		expectVersion(t, s, want)
		visitors.expectNoFailure(step)
		visitors.expectNothingLost(lab.Servers...)
	}

	deploy(t, s, "drover deploy apply\necho alerts incidents >>site.conf\ndrover deploy apply")
	expectRuns("the upgrade", version.Release)

	steps := manual.Below(t, "../../docs/guide/deploy.md", "Go back to the previous release")
	if len(steps) != 6 {
		t.Fatalf("the guide has %d blocks, want 6", len(steps))
	}
	removeKeywords, handOver, downgradeDirector, downgradeServer, check, apply := steps[0], steps[1], steps[2], steps[3], steps[4], steps[5]

	for _, node := range []string{"rs3", "rs2", "rs1"} {
		copyFolder(t, s, node, oldPackage)
		run(t, s, node, "mv "+shell.Quote(oldPackage)+" .\n"+removeKeywords.Text())

		switch node {
		case "rs1":
			run(t, s, node, handOver.Text()+downgradeDirector.Text())
		case "rs2":
			run(t, s, node, downgradeDirector.Text())
		default:
			run(t, s, node, downgradeServer.Text())
		}

		awaitSuccess(t, s, node, check.Text())
	}

	deploy(t, s, withOld+apply.Text())
	expectRuns("the way back", "0.4.0")

	deploy(t, s, "drover deploy apply")
	expectRuns("the second upgrade", version.Release)
}

// expectVersion asks the running programs, not the installed ones.
func expectVersion(t *testing.T, s lamp.Site, want string) {
	t.Helper()

	for i, node := range lab.Servers {
		units := "drover-agent"
		if isDirector := i < 2; isDirector {
			units += " drover drover-console"
		}

		run(t, s, node, "for unit in "+units+"; do /proc/$(systemctl show -P MainPID $unit)/exe version | grep -F 'drover "+want+"'; done")
	}
}
