package replica

import (
	"fmt"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/test/must"
)

func TestLocalChangesAreUndone(t *testing.T) {
	a, b := pair(t, oneWay, smallSite)
	for i, row := range []struct{ what, script, path string }{
		{"content", "echo local > f", "f"},
		{"missing", "rm d/g", "d/g"},
		{"extra", "echo local > d/n", "d/n"},
		{"time", "touch f", "f"},
		{"attributes", "chmod 700 d", "d"},
	} {
		b.run(row.script)
		equal(t, "examples", []Difference{{Path: disk.Text(row.path), What: row.what}}, b.Status().Examples)
		a.sync(b)
		b.wantEvents(fmt.Sprintf("DRIFT changed on web2, which is not the origin: %s (%s)", row.path, row.what))
		equal(t, row.what, a.snapshot(), b.snapshot())

		s := b.Status()
		equal(t, row.what, Status{
			Claim: origin.Claim, Files: 4, Bytes: 8, Healed: i + 1, Trash: s.Trash, Checked: s.Checked, Writing: s.Writing,
			Undone: Notice{Count: i + 1, Path: disk.Text(row.path), Time: s.Undone.Time},
		}, s)
	}

	wantTrash(t, b.Replica, "overwritten f", "deleted d/n")
	b.ahead(61 * time.Minute)
	must.NoError(t, b.Scan())
	equal(t, "undone, an hour later", Notice{}, b.Status().Undone)
}

func TestKeptChangesWaitForHeal(t *testing.T) {
	a, b := pair(t, oneWay, smallSite)
	b.rules.Keep = true
	b.run("echo local | tee f n")
	b.wantEvents("DRIFT changed on web2, which is not the origin: f (content) and 1 more")
	a.queue = []string{"f", "n"}
	a.sync(b)

	names, err := b.Heal()
	must.NoError(t, err)
	equal(t, "paths to heal", 2, names)
	a.sync(b)
	equal(t, "tree", a.snapshot(), b.snapshot())
	equal(t, "undone without an order", Notice{}, b.Status().Undone)
}

func TestFilesThatTheOriginNeverHadStay(t *testing.T) {
	for _, row := range []struct{ name, origin, script, paused, stay, healed string }{
		{"too many", "touch a b", "rm a; touch x y z", "PAUSED 3 of 4 files on web2 are unknown", "a b x y z", "a b"},
		{"an empty origin", "", "touch x", "PAUSED 1 of 1 files on web2 are unknown", "x", ""},
	} {
		t.Run(row.name, func(t *testing.T) {
			a, b := pair(t, oneWay, row.origin)
			b.rules.FreeDeletes = 2
			b.run(row.script)
			a.sync(b)
			b.wantNames(row.stay)

			_, err := b.Heal()
			must.NoError(t, err)
			must.NoError(t, b.Scan())
			b.wantEvents("DRIFT", row.paused, "RESUMED")
			a.sync(b)
			b.wantNames(row.healed)
		})
	}
}

func TestOnlyTheOriginUndoesChanges(t *testing.T) {
	_, b := pair(t, oneWay, smallSite)
	b.run("rm f")

	for name, from := range map[string]Sender{"a receiver": {"web3", origin.Claim}, "another epoch": {"web1", Claim{Epoch: 2, Origin: "web1"}}} {
		wanted, err := b.Wanted(from)
		must.NoError(t, err)
		equal(t, name+": wanted", nil, wanted)
		equal(t, name+": refused", from.Claim != origin.Claim, b.Forget(from, []string{"h"}) != nil)
		equal(t, name+": files", 4, b.Status().Files)
	}
}

// A deletion waits for further ones, so that the check against mass deletions sees them together.
func TestPeerDoesNotHurryADeletion(t *testing.T) {
	a, b := pair(t, oneWay, smallSite)
	a.shell("rm f")

	must.NoError(t, a.visit(func(v *visit) error {
		v.scan()
		return nil
	}))

	_, err := a.Wanted(b.sender())
	must.NoError(t, err)
	a.sync(b)
	b.wantNames("d d/g f h i")
}

func TestForgottenFileWaitsUntilTheOriginHasSentAll(t *testing.T) {
	_, b := pair(t, oneWay, smallSite)
	must.NoError(t, b.Forget(origin, []string{".", "f", "unknown"}))
	must.NoError(t, b.Scan())
	b.wantEvents()

	wanted, err := b.Wanted(origin)
	must.NoError(t, err)
	equal(t, "wanted", []string{"f"}, wanted)
}

func TestMergingTreeUndoesADeletionOnAReceiver(t *testing.T) {
	a, b := pair(t, merging, "echo 1 > old")
	b.run("mv old new")
	b.sync(a)
	a.sync(b)
	a.wantNames("new old")
	b.wantNames("new old")
}
