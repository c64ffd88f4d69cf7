package replica

import (
	"os"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/test/must"
)

func TestMissingFolder(t *testing.T) {
	for _, row := range []struct {
		name, kind string
		server     int
		remade     bool
	}{
		{"the origin stops", oneWay, 0, false},
		{"a receiver makes it again", oneWay, 1, true},
		{"so does the origin of a shared tree", shared, 0, true},
	} {
		t.Run(row.name, func(t *testing.T) {
			a, b := pair(t, row.kind, "chmod 750 .")
			p := []*peer{a, b}[row.server]
			p.inBubble(func(t *testing.T) {
				must.NoError(t, os.Remove(p.rules.Path))
				problem := p.rules.Path + " does not exist on " + p.name
				for _, shown := range []string{"", problem, problem} { // a quick swap raises no alarm
					wantError(t, p.Scan(), problem)
					equal(t, "problem", shown, p.Status().Problem)
					time.Sleep(700 * time.Millisecond)
				}

				p.wantEvents("STOPPED " + problem)
				equal(t, "made again", row.remade, p.Scan() == nil)
				if row.remade {
					p.shell("test $(stat -c %a .) = 750")
				}
			})
		})
	}
}

func TestMissingMountDeletesNothingUntilConfirmed(t *testing.T) {
	a, b := pair(t, oneWay, "echo 1 > f")
	at := a.rules.Path + "/d"
	unmount := mount(t, at)

	a.follow("echo 2 > d/g")
	a.sync(b)

	must.NoError(t, a.visit(func(v *visit) error {
		unmount()
		v.scan()
		v.decide()
		return nil
	}))

	wantError(t, a.Scan(), at+" is not mounted on web1")
	equal(t, "files", 2, a.Status().Files)
	a.confirm(Confirmed{Mounts: []disk.Text{disk.Text(at)}})
	must.NoError(t, a.Scan())
	a.sync(b)
	b.wantNames("d f")
}

func TestNewMountInASharedTreeIsRefilled(t *testing.T) {
	a, b := pair(t, shared, "mkdir d; echo 1 | tee f d/g")
	const refill = "REFILL another file system is mounted at d: fetching "
	unmount := mount(t, b.rules.Path+"/d")

	b.run("echo 2 > d/n")
	b.wantEvents(refill + "1 file from")
	converge(t, a, b)

	b.away(func() {
		unmount()
		mount(t, b.rules.Path+"/d")
		b.shell("echo > d/excluded.tmp")
	})

	b.wantEvents(refill + "2 files from")
	b.shell("rm d/excluded.tmp")
	converge(t, a, b)
	b.away(func() { b.shell("rm d/n") }) // on the same mount, this is a deletion
	equal(t, "tree", map[string]string{"f": "1", "d": "/", "d/g": "1"}, converge(t, a, b))
}
