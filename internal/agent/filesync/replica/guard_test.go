package replica

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/agent/filesync/watch"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

func TestGuardTellsUpdatersFromDisasters(t *testing.T) {
	const site = "fill() { mkdir -p $1; for i in {1..20}; do echo $RANDOM $* $i > $1/$i; done; }; "
	const repository = "export GIT_CONFIG_GLOBAL=/dev/null; git init -q --template=; git add .; git -c user.name=a -c user.email=a@example.com commit -qm a"
	for _, row := range []struct {
		name, before string
		steps        string // the agent looks at each |, and "later" lets a quarter of an hour pass
		paused       bool
	}{
		{"an unpacked copy", "", "fill tmp | rm -r tmp | fill tmp | rm -r tmp", false},
		{"a plugin is deleted and copied", "", "rm -r plugin | fill plugin 2; rm plugin/1", false},
		{"a plugin is updated often", "fill more", "rm plugin/1? | fill plugin | rm plugin/1? | fill plugin | rm plugin/1?", false},
		{"a plugin is moved aside", "", "fill new | mv plugin old; mv new plugin | rm -r old", false},
		{"a copy to another folder", "", "cp -r plugin other | rm -r plugin", false},
		{"git gc", repository, "git gc -q", false},
		{"rm -r .git", repository, "rm -r .git", true},
		{"an empty tree gets a new file", "rm -r core plugin/1? plugin/[3-9]", "rm -r plugin | touch index", true},
		{"rm -r", "", "rm -r plugin", true},
		{"mv and then rm -r", "", "mv plugin old | rm -r old", true},
		{"files are encrypted", "", "for f in plugin/*; do echo secret $f > $f.locked; done; rm plugin/*[0-9]", true},
		{"yesterday's uploads", "", "fill uploads | later | rm -r uploads", true},
		{"a restore that lacks a file", "", "rm -r plugin | later | fill plugin; rm plugin/1", true},
		{"an updated plugin is deleted", "", "rm -r plugin | fill plugin | rm -r plugin", true},
	} {
		t.Run(row.name, func(t *testing.T) {
			if row.before == repository {
				need.Programs(t, "git")
			}

			r := server(t, "web1", site+"fill core; fill plugin; "+row.before)
			r.rules.FreeDeletes = 5

			for step := range strings.SplitSeq(row.steps, " | ") {
				if step == "later" {
					r.now = func() time.Time { return time.Now().Add(15 * time.Minute) }
				} else {
					run(t, r, site+step)
				}
			}

			if got := r.Status().Paused; (got != "") != row.paused {
				t.Errorf("paused is %q, want %t", got, row.paused)
			}
		})
	}
}

func TestLockFileGoesDuringAPause(t *testing.T) {
	from := server(t, "web1", "mkdir old; touch index old/{1..9}")
	to := server(t, "web2", "")
	run(t, from, "echo 1 > .maintenance; echo 2 > old/new")
	commit(t, fetch(t, from, to))
	run(t, from, "rm -r old .maintenance")
	commit(t, fetch(t, from, to))
	run(t, to, "test ! -e .maintenance -a -e old/1 -a -e old/new")
}

func TestGuardCounts(t *testing.T) {
	for _, row := range []struct{ name, kind, files, steps, paused string }{
		{"a quarter", oneWay, "{1..12}", "rm 1 2 3", ""},
		{"over a quarter, slowly", oneWay, "{1..12}", "rm 1 2 | rm 3 | rm 4", "4 of 12"},
		{"the free deletions", oneWay, "1 2 3", "rm 1 2", ""},
		{"a file that returns is taken off once", oneWay, "{1..6}", "rm 1 2 | echo > 1 | rm 3 | rm 4", "3 of 6"},
		{"a copy keeps its age", oneWay, "{1..6}", "mkdir d; cp 1 2 3 d; rm 1 2 3 | rm -r d", "3 of 6"},
		{"the origin's last file", oneWay, "1", "rm 1", "1 of 1"},
		{"a shared tree's last file", shared, "1", "rm 1", ""},
		{"all files, and all are new", shared, "", "touch 1 2 3 | rm *", "3 of 3"},
	} {
		t.Run(row.name, func(t *testing.T) {
			a := newPeer(t, row.kind, "web1", "for i in "+row.files+"; do echo $i > $i; done")
			a.rules.FreeDeletes = 2

			for step := range strings.SplitSeq(row.steps, " | ") {
				a.run(step)
				a.age()
			}

			got, _, _ := strings.Cut(a.Status().Paused, " files")
			equal(t, "paused", row.paused, got)
		})
	}
}

func TestDeletionsWaitForQuiet(t *testing.T) {
	a := newPeer(t, oneWay, "web1", "touch {0..59}")
	a.inBubble(func(t *testing.T) {
		waiting := func(after time.Duration) int {
			time.Sleep(after)
			must.NoError(t, a.visit(func(v *visit) error {
				v.review()
				return nil
			}))
			return a.Status().Drift
		}

		remove := func(i int) {
			must.NoError(t, os.Remove(fmt.Sprint(a.rules.Path, "/", i)))
			must.NoError(t, a.visit(func(v *visit) error {
				_, err := v.look(fmt.Sprint(i), watch.Named)
				return err
			}))
		}

		remove(0)
		equal(t, "after 199 ms", 1, waiting(199*time.Millisecond))
		equal(t, "after 200 ms", 0, waiting(time.Millisecond))

		for i := 1; i <= 50; i++ {
			remove(i)
			equal(t, "in 5 s without quiet", i%50, waiting(100*time.Millisecond))
		}
	})
}

func TestOnlyOldTombstonesOfAOneWayTreeExpire(t *testing.T) {
	const day = 24 * time.Hour
	for kind, want := range map[string][]string{oneWay: {".", "kept", "recent"}, merging: {".", "kept", "old", "recent"}} {
		a := newPeer(t, kind, "web1", "touch kept old recent")
		a.ahead(-31 * day)
		a.run("rm old")
		a.ahead(-29 * day)
		a.run("rm recent")
		a.age()
		a.away(func() {})
		equal(t, kind, want, slices.Sorted(maps.Keys(a.records())))
	}
}
