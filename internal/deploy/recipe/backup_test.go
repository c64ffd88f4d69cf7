package recipe

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/plan/plantest"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
	"github.com/drover-lvs/drover/test/need"
)

// inFolder returns a function that runs a script with folder in place of a path, and checks whether it succeeds.
func inFolder(t *testing.T, path string) func(want bool, script string) {
	folder := t.TempDir()
	moved := strings.NewReplacer(path, folder, "/proc/", folder+"/proc/", "/usr/sbin/drover backup --help", "echo serve x")

	return func(want bool, script string) {
		t.Helper()
		fakes := "id() { :; }; sshd() { false; }; getent() { echo :::::" + path + "; }; cd " + path + "\n"
		if out, err := exec.Command("sh", "-euc", moved.Replace(fakes+script)).CombinedOutput(); (err == nil) != want {
			t.Fatalf("got %v and %q from:\n%s", err, out, script)
		}
	}
}

func TestStoreAcceptsExactlyTheServersKeys(t *testing.T) {
	need.Root(t) // to give files to another user

	s := newScene(site.Shop, 2)
	run := inFolder(t, "/srv/backups")

	task := func(keys ...string) plan.Task {
		s.edit("rs1", func(f *survey.Facts) { f.BackupKeys = keys })
		return newRecipe(s.Site, s.facts).acceptBackups(s.Machines[1])
	}

	// As Drover 0.3.0 left it, with what its key could add.
	run(true, `mkdir site .ssh; touch site/backup .ssh/rc .bashrc; echo 'restrict,command="internal-sftp" ssh-ed25519 A' >.ssh/authorized_keys; chown -R 7 .`)
	run(false, task().Guard)
	run(true, task("ssh-ed25519 A").Guard)
	run(false, task("ssh-ed25519 A").Done)
	s.deployed("rs1")
	run(true, task().Guard)
	run(true, task("ssh-ed25519 A", "ssh-ed25519 next").Guard)
	run(false, task("ssh-ed25519 revoked", "ssh-ed25519 A").Guard)
	run(false, "keys1= keys2=\n"+task().Script)
	run(true, "keys1='ssh-ed25519 A' keys2='ssh-ed25519 B\nssh-ed25519 A\npty ssh-ed25519 C'\n"+task().Script)
	run(true, `[ "$(find . ! -user root | xargs)" = './site ./site/backup' ]`)
	run(true, task("ssh-ed25519 B", "ssh-ed25519 A").Done)
	run(false, task("ssh-ed25519 B").Done)
	run(true, "keys1='ssh-ed25519 B' keys2=\n"+task().Script+task("ssh-ed25519 B").Done)
	run(false, "mv site old; ln -s old site; chown -h 7 site; keys1='ssh-ed25519 B' keys2=\n"+task().Script)
}

// The policy comes from site.conf alone, and is set before the first backup.
func TestAppendOnlyPlan(t *testing.T) {
	const set, backup = ": /usr/sbin/drover backup append-only /srv/backups/site ", "rs2: drover backup run full"
	for name, row := range map[string]struct {
		before, now *int
		moved       bool
		want        []string
	}{
		"no line":        {nil, nil, false, []string{backup}},
		"a new line":     {nil, new(30), false, []string{"rs3" + set + "30d", backup}},
		"another period": {new(30), new(7), false, []string{"rs3" + set + "7d", backup}},
		"off":            {new(30), new(0), false, []string{"rs3" + set + "off", backup}},
		"a deleted line": {new(30), nil, false, []string{backup}},
		"a moved store":  {new(30), new(30), true, []string{"rs4" + set + "30d", backup}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(site.Shop, 3)
			s.AppendOnly = row.before
			s.deployed("rs1")
			s.AppendOnly = row.now
			if row.moved {
				s.add(site.Backup)
				s.Machines[2].Roles = []site.Role{site.Web, site.Database}
			}

			if diff := cmp.Diff(row.want, s.commands(t, "append-only", "backup run")); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

// Drover 0.4.0 has only this text.
func TestAppendOnlyOfAnOlderStore(t *testing.T) {
	texts := map[int]string{
		0: "is not append-only.", 1: "is append-only, and keeps 1 day.", 3: "is append-only, and keeps 3 days.",
		30: "is append-only, and keeps 30 days.", 3650: "is append-only, and keeps 3,650 days.",
	}

	s := newScene(site.Shop, 2)
	for desired := range texts {
		s.AppendOnly = &desired
		task := newRecipe(s.Site, s.facts).setAppendOnly()

		for actual, text := range texts {
			got := plantest.New(t, `drover() { [ "${4:-}" != --json ] && echo "$3 `+text+`"; }`).Run(task)
			if got.Ran != (actual != desired) || got.Err != nil {
				t.Errorf("%d days in place of %d: got %+v", actual, desired, got)
			}
		}
	}
}

func TestUpgradeNamesSetuidFiles(t *testing.T) {
	s := newScene(site.Shop, 2)
	run := inFolder(t, "/var/www")

	r := newRecipe(s.Site, s.facts)
	guards := ""
	for _, task := range r.upgrade(each(s.Machines, plan.Task{}))[1].Tasks {
		guards += task.Guard
	}

	tree := r.Layout().Trees[0].Path
	run(true, "drover() { :; }; mkdir -p -m 2775 "+tree+"/d\n"+guards)
	run(false, "drover() { :; }; install -m 2755 /dev/null "+tree+"/f\n"+guards)
	run(true, "drover() { echo allow_setuid; }\n"+guards)
}
