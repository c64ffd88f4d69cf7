package replica

import (
	"io"
	"os"
	"testing"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/test/must"
)

func TestBasisAndHoles(t *testing.T) {
	a, b := pair(t, oneWay, "echo 1 > small; "+random+"edited old")
	before := contents(t, b.rules.Path)
	a.run("echo 2 | tee -a small edited; mv old new; truncate -s 1M holes")

	d := a.offer(b, "small", "edited", "new")
	equal(t, "basis", map[string]string{"edited": before["edited"], "new": before["old"]}, contents(t, d.Basis))
	equal(t, "sparse", false, d.Sparse)
	equal(t, "sparse with holes", true, a.offer(b, "holes", "small").Sparse)
}

func TestOnlyAnInterruptedFileStaysToResume(t *testing.T) {
	a, b := pair(t, merging, "")
	a.run("echo whole > f")

	for _, row := range []struct {
		name   string
		err    error
		reason string
		left   map[string]string
	}{
		{"interrupted", io.EOF, "EOF", map[string]string{"f": "wh"}},
		{"finished", nil, disk.ErrContent.Error(), map[string]string{}},
	} {
		d := a.offer(b, "f")
		must.NoError(t, os.Truncate(d.Folder+"/f", 2))
		failures, err := d.Commit(row.err)
		must.NoError(t, err)
		equal(t, row.name, []Failure{{"f", row.reason}}, failures)
		equal(t, row.name, row.left, contents(t, d.Folder))
		b.wantNames("")
	}
}

func TestLocalEditDuringADelivery(t *testing.T) {
	a, b := pair(t, oneWay, "echo 1 | tee log page")
	a.run("echo 2 >> log; chmod 600 page")
	d := a.offer(b, "log", "page")
	b.shell("echo local | tee log page; echo leftover > " + d.Folder + "/page")
	commit(t, d, Failure{"page", disk.ErrContent.Error()})
	wantTrash(t, b.Replica, "overwritten log")
}

func TestOffersNameEachPathOnceAndSkipDrift(t *testing.T) {
	_, b := pair(t, oneWay, smallSite)
	b.run("echo local > f")
	offers, err := b.Offers(func() []string { return []string{"f", "i", "h", "i"} })
	must.NoError(t, err)

	var got [][2]string
	for _, o := range offers {
		got = append(got, [2]string{o.Path, o.Link})
	}

	equal(t, "paths and links", [][2]string{{"i", "h"}, {"h", ""}}, got)
}

func TestFileDeletedOnItsWayIsNoFailure(t *testing.T) {
	a := newPeer(t, oneWay, "web1", smallSite)
	a.shell("rm -r d f")
	stay := []Failure{{Path: "d"}, {Path: "h"}, {Path: "unknown"}}
	equal(t, "failures", stay, a.WithoutDeleted(append([]Failure{{Path: "f"}}, stay...)))
}
