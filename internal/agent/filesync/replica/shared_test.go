package replica

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/test/must"
)

func TestSharedRules(t *testing.T) {
	type files = map[string]string

	for _, row := range []struct {
		name, web1, web2 string
		want             files
	}{
		{"a deletion on any server", "rm f", "rm -r d", files{"keep": "0"}},
		{"an edit beats a deletion", "rm f; rm -r d", "echo 2 > f; touch -d 2001-01-01 f", files{"keep": "0", "f": "2"}},
		{"a new file keeps its folder", "rm -r d f", "echo 2 > d/new", files{"keep": "0", "d": "/", "d/new": "2"}},
		{"a chmod is no edit", "rm -r d f", "chmod -R g+w d f", files{"keep": "0"}},
		{"a chmod does not hide an edit", "rm -r d f", "echo 2 > f; chmod 600 f", files{"keep": "0", "f": "2"}},
		{"a new file keeps its folder after a chmod", "rm -r d f", "chmod 700 d; echo 2 > d/new", files{"keep": "0", "d": "/", "d/new": "2"}},
		{"a rename and an edit", "mv f g; rm -r d", "echo 2 > f", files{"keep": "0", "f": "2", "g": "0"}},
		{"a folder beats a file", "rm -r d f; echo 1 > d", "echo 2 > d/new", files{"keep": "0", "d": "/", "d/new": "2"}},
		{"a folder beats a newer hard link", "rm -r d; touch -d 1hour f; ln f g", "mkdir g", files{"keep": "0", "f": "0", "g": "/"}},
	} {
		t.Run(row.name, func(t *testing.T) {
			all := peers(t, 2)
			run(t, all[0].Replica, "mkdir d; echo 0 | tee keep f d/f")
			converge(t, all...)
			run(t, all[0].Replica, row.web1)
			run(t, all[1].Replica, row.web2)
			if diff := cmp.Diff(row.want, converge(t, all...)); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestChmodKeepsWhatTheDeleterHasNotSeen(t *testing.T) {
	all := peers(t, 2)
	run(t, all[0].Replica, "echo 0 | tee keep edited touched twice")
	converge(t, all...)
	run(t, all[0].Replica, "rm edited touched twice")
	run(t, all[1].Replica, "echo 1 > edited; touch -d '1 min' touched; chmod 640 twice")
	run(t, all[1].Replica, "chmod 600 edited touched twice") // git touches an object that it needs again
	if diff := cmp.Diff(map[string]string{"keep": "0", "edited": "1", "touched": "0"}, converge(t, all...)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestPowerCutDeletesNothing(t *testing.T) {
	all := peers(t, 2)
	run(t, all[0].Replica, "echo 0 | tee a b c")
	want := converge(t, all...)
	must.NoError(t, all[1].store(func(s *state) { s.Running = "an earlier boot" }))
	all[1].away(func() { shell(t, all[1].home, "rm site/a") })
	if diff := cmp.Diff(want, converge(t, all...)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestCrashDuringADelivery(t *testing.T) {
	all := peers(t, 2)
	a, b := all[0], all[1]
	run(t, a.Replica, "echo 0 | tee keep edited")
	converge(t, all...)
	shell(t, b.home, "cp -a state before")
	run(t, a.Replica, "mkdir d; echo 0 > d/f")
	a.send(b, 9)
	run(t, a.Replica, "rm -r d edited")
	b.away(func() { shell(t, b.home, "cp before/* state; echo 1 > site/edited; touch -d '1 min' site/edited") })
	if diff := cmp.Diff(map[string]string{"keep": "0", "edited": "1"}, converge(t, all...)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// The rows are those of a merging tree of Drover 0.2.0, in which web2 has missed a deletion.
func TestMergingTreeBecomesShared(t *testing.T) {
	all := peers(t, 2)
	run(t, all[0].Replica, "echo 0 | tee a b c")
	converge(t, all...)
	run(t, all[0].Replica, "rm a")

	for _, p := range all {
		for _, n := range p.all {
			p.setRecord(n, Record{Entry: n.Entry, Version: n.Version, Deleted: n.Deleted})
		}

		must.NoError(t, p.store(func(s *state) {
			s.Writer = ""
			s.Folder = ""
			s.Running = ""
		}))

		p.away(func() {})
	}

	converge(t, all...)
	run(t, all[1].Replica, "rm b; echo 1 > c")
	if diff := cmp.Diff(map[string]string{"c": "1"}, converge(t, all...)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}

	wantTrash(t, all[0].Replica, "deleted b", "overwritten c")
}

// These scripts copy the state of a running agent, and put it back after the agent has stopped.
const (
	beforeCrash = "cp ../state/state.json ../running"
	crash       = "cp ../running ../state/state.json"
)

func TestEditWhileStoppedBeatsADeletionUnlessTheAgentCrashed(t *testing.T) {
	for script, want := range map[string]string{"true": "f keep", crash: "keep"} {
		a, b := pair(t, shared, "echo 0 | tee f keep")
		b.away(func() {})
		b.shell(beforeCrash)
		a.run("touch -d '1 hour' f")
		a.run("rm f")
		b.away(func() { b.shell("echo 1 > f; " + script) })
		converge(t, a, b)
		a.wantNames(want)
	}
}

// A folder's time says nothing about its age: any file that comes or goes changes it.
func TestFoundFolderLosesToADeletion(t *testing.T) {
	for name, mishap := range map[string]string{"lost state": "rm -r ../state", "crash": crash} {
		a, b := pair(t, shared, "touch keep")
		a.shell(beforeCrash)
		b.run("mkdir d")
		b.run("rmdir d")
		a.away(func() { a.shell("mkdir d; touch -d '1 hour' d; " + mishap) })
		equal(t, name, map[string]string{"keep": ""}, converge(t, a, b))
	}
}

func TestFileThatLosesToAKeptFolderIsAConflict(t *testing.T) {
	a, b := pair(t, shared, "mkdir d")
	a.run("rmdir d; echo 1 > d")
	b.run("echo 2 > d/new")
	converge(t, a, b)
	wantTrash(t, a.Replica, "conflict d")
}
