package replica

import (
	"os"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/agent/filesync/watch"
	"github.com/drover-lvs/drover/internal/text/progress"
	"github.com/drover-lvs/drover/test/must"
)

// follow runs a script, takes its changes from inotify without a scan, and decides about its deletions.
func (p *peer) follow(script string) {
	p.t.Helper()

	p.shell(script)
	p.canary = false
	p.checked = time.Now().Add(time.Hour)

	for p.watcher.SendCanary(); !p.canary; {
		<-p.watcher.Ready
		must.NoError(p.t, p.visit(func(v *visit) error {
			v.follow()
			return nil
		}))
	}

	must.NoError(p.t, p.visit(func(v *visit) error {
		v.decide()
		return nil
	}))
}

// writeUnseen writes a file, and leaves its stamp as the index has it. So does a second write to a mapped page.
func (p *peer) writeUnseen(name, script string) {
	p.shell(script)
	must.NoError(p.t, p.visit(func(v *visit) (err error) {
		v.node(name).stamp, err = v.root.Stamp(name)
		return err
	}))
}

func TestOpenFileWaitsForItsWriter(t *testing.T) {
	a := newPeer(t, oneWay, "web1", "echo 1 > f")
	f, err := os.Create(a.rules.Path + "/f")
	must.NoError(t, err)
	defer f.Close()

	for !a.Status().Writing {
		<-a.watcher.Ready
	}

	must.NoError(t, a.visit(func(v *visit) error {
		v.recheck()
		return nil
	}))

	equal(t, "bytes after a recheck", 2, a.Status().Bytes)
	must.NoError(t, a.Scan())
	equal(t, "bytes after an operator's scan", 0, a.Status().Bytes)
}

func TestRereadIgnoresStamps(t *testing.T) {
	a := newPeer(t, oneWay, "web1", "echo 1 > f")
	a.writeUnseen("f", "echo 22 > f")
	must.NoError(t, a.Scan())
	equal(t, "bytes after a scan", 2, a.Status().Bytes)
	must.NoError(t, a.Reread(t.Context(), &progress.Meter{}))
	equal(t, "bytes", 3, a.Status().Bytes)
}

func TestWholeSecondsAreNoChange(t *testing.T) {
	_, b := pair(t, oneWay, "touch -d @1000.5 f")
	b.run("touch -d @1000 f")
	b.wantEvents()
}

func TestStatusShowsAScan(t *testing.T) {
	a := newPeer(t, oneWay, "web1", "")
	a.meter.Begin("scanning", 7, "files")
	equal(t, "scan", progress.Report{Step: "scanning", Total: 7, Unit: "files"}, a.Status().Scan)
}

func TestScanChecksAFileWhoseFolderHasNoRecord(t *testing.T) {
	_, b := pair(t, oneWay, smallSite)
	must.NoError(t, b.Forget(origin, []string{"d"}))
	b.away(func() { b.shell("rm -r d") })
	equal(t, "drift", []Difference{{Path: "d/g", What: "missing"}}, b.Status().Examples)
}

func TestRecheckRemembersANewMount(t *testing.T) {
	a := newPeer(t, oneWay, "web1", "mkdir d")
	at := a.rules.Path + "/d"
	must.NoError(t, a.visit(func(v *visit) error { // an earlier mount would cause a scan
		unmount := mount(t, at)
		v.recheck()
		unmount()
		return nil
	}))

	wantError(t, a.Scan(), at+" is not mounted on web1")
}

func TestWalkReadsAPathOnce(t *testing.T) {
	a := newPeer(t, oneWay, "web1", "echo 1 > f")
	must.NoError(t, a.visit(func(v *visit) error {
		w := walk{visit: v, seen: map[string]bool{}}
		w.enter("f", watch.Touched)
		a.shell("echo 22 > f")
		w.enter("f", watch.Touched)
		equal(t, "size", 2, v.node("f").have.Size)
		return nil
	}))
}
