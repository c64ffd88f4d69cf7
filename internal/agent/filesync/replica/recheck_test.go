package replica

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

func TestBlindTreeIsUncheckedUntilARecheck(t *testing.T) {
	for name, blind := range map[string]func(*Replica){
		"NFS":             func(r *Replica) { r.remote = true },
		"too few watches": func(r *Replica) { r.warnings[watching] = "too many folders" },
	} {
		t.Run(name, func(t *testing.T) {
			r := server(t, "web1", "true")
			r.rules.Rescan = time.Hour
			r.checked = time.Now().Add(-time.Minute)
			r.watcher.Remove(".")
			shell(t, r.rules.Path, "echo new > page")
			blind(r)
			if r.unchecked() == "" {
				t.Error("the tree counts as checked")
			}

			begin := time.Now()
			must.NoError(t, r.visit(func(v *visit) error {
				v.follow()
				return nil
			}))

			if s := r.Status(); s.Files != 1 || s.Checked.Before(begin) {
				t.Errorf("got %+v, want one file and a new check", s)
			}
		})
	}
}

// inotify reports no write through a hard link outside the tree.
func TestRecheckFindsUnreportedWrites(t *testing.T) {
	a := newPeer(t, oneWay, "web1", "echo > f; ln f ../outside")
	a.inBubble(func(t *testing.T) {
		size := func(after time.Duration) int64 {
			time.Sleep(after)
			must.NoError(t, a.visit(func(v *visit) error {
				v.follow()
				return nil
			}))
			return a.Status().Bytes
		}

		const grow = "echo >> ../outside"
		a.shell(grow)
		a.node("f").stamp.Ctime = 0 // both writes may fall into one tick of the kernel's clock
		equal(t, "before the recheck", 1, size(2*time.Second))
		equal(t, "after it", 2, size(2*time.Second))
		a.writeUnseen("f", grow)
		equal(t, "it is read again for ten minutes", 3, size(9*time.Minute))
		a.writeUnseen("f", grow)
		equal(t, "and no longer", 3, size(11*time.Minute))
		equal(t, "files to read again", 0, len(a.suspects))
		time.Sleep(time.Minute)
		equal(t, "unchecked", "", a.unchecked())
		size(time.Hour)
		equal(t, "the last scan", time.Now(), a.scanned)
	})
}

func TestReportedWriteEndsTheRereading(t *testing.T) {
	a := newPeer(t, oneWay, "web1", "touch touched written")
	a.suspects = map[string]time.Time{"touched": time.Now(), "written": time.Now()}
	a.follow("chmod 600 touched; echo > written")
	equal(t, "files to read again", []string{"touched"}, slices.Sorted(maps.Keys(a.suspects)))
}
