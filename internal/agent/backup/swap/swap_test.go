package swap

import (
	"os"
	"os/exec"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/lab/leftover"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

func TestMain(m *testing.M) { os.Exit(leftover.Tests(m)) }

func sh(t *testing.T, folder, script string) string {
	t.Helper()
	out, err := exec.Command("sh", "-ec", `mkdir -p "$0"; cd "$0"; `+script, folder).Output()
	must.NoError(t, err)
	return string(out)
}

// TestCrashAfterEachMove: Recover leaves the old data, or the new with the old kept aside.
func TestCrashAfterEachMove(t *testing.T) {
	need.Root(t) // to mount

	for _, mountPoint := range []bool{false, true} {
		for done, moves := 0, 1; done <= moves; done++ {
			folder := t.TempDir()
			target := folder + "/www"
			j := &Journal{Path: folder + "/journal"}

			sh(t, target, "")
			if mountPoint {
				must.NoError(t, unix.Mount("tmpfs", target, "tmpfs", 0, "size=1M"))
				t.Cleanup(func() { must.NoError(t, unix.Unmount(target, 0)) })
			}

			sh(t, target, "echo old | tee a.log both gone")
			s, err := j.Stage(target, target)
			must.NoError(t, err)
			sh(t, s.New()+"/www", "echo new | tee both come")
			must.NoError(t, s.Plan(s.New()+"/www", []string{"a.log"}))
			j.Committed = true
			moves = len(s.Moves)
			must.NoError(t, archive.SaveRecord(j.Path, j))

			for _, m := range s.Moves[:done] {
				must.NoError(t, m.do())
			}

			must.NoError(t, Recover(j.Path))
			want := "a.log:old\nboth:new\ncome:new\naside: both:old\ngone:old\n"
			if done == 0 {
				want = "a.log:old\nboth:old\ngone:old\naside: "
			}
			if got := sh(t, target, "grep . *") + "aside: " + sh(t, s.Old(), "grep . * || true"); got != want {
				t.Errorf("mount point: %t, %d moves done: got %q, want %q", mountPoint, done, got, want)
			}
		}
	}
}
