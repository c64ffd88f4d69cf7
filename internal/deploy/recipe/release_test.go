package recipe

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
	"github.com/drover-lvs/drover/test/must"
)

func TestReleasesInTheWay(t *testing.T) {
	current := func(n int, kept ...int) func(*scene) {
		return func(s *scene) {
			s.edit("rs1", func(f *survey.Facts) { f.Releases = []survey.Releases{{App: "blog", Current: n, Kept: kept}} })
		}
	}

	for name, row := range map[string]struct {
		change func(*scene)
		want   string
	}{
		"a rollback":          {(*scene).released, "2 <nil>"},
		"the oldest":          {current(2, 2, 3), "no earlier release"},
		"a killed conversion": {current(0, 1), "no earlier release"},
		"a deleted link":      {current(0, 1, 2), "leads to no release"},
		"a deleted release":   {current(2, 1), "leads to no release"},
		"a kept file":         {func(s *scene) { s.Keep = []string{AgentFile} }, "delete its keep line"},
		"an existing site":    {func(s *scene) { s.App = site.Existing }, "its own virtual hosts"},
	} {
		s := newScene(site.WordPress, 2)
		previous := 0
		s.deployed("rs1")
		row.change(s)

		x, err := NewReleaser(s.Site, s.facts, "")
		if err == nil {
			previous, err = x.Previous()
		}
		if got := fmt.Sprint(previous, err); !strings.Contains(got, row.want) {
			t.Errorf("%s: got %s, want %s", name, got, row.want)
		}
	}
}

// TestUnshared runs the script on a shared tree, and on a release that shares more than the next one would.
func TestUnshared(t *testing.T) {
	s := newScene(site.WordPress, 2)
	www := t.TempDir()
	s.Writable = []string{"it's/a", "it's/a/inner"}
	s.deployed("rs1")

	for _, name := range []string{"index.php", "wp-config.php", "wp-content/uploads/a", "wp-content/cache/a", "debug.log", "it's/a/x", "it's/ab"} {
		write(t, www+"/blog/"+name, "", 0o644)
	}

	x, err := NewReleaser(s.Site, s.facts, "")
	must.NoError(t, err)
	if _, paths := x.Shared(); fmt.Sprint(paths) != "[.htaccess it's/a wp-config.php wp-content/uploads]" {
		t.Errorf("the releases share %v", paths)
	}

	for _, want := range []string{"[ ./index.php ./it's/ab]", "[ ./it's/ab]"} {
		out, err := exec.Command("sh", "-euc", strings.ReplaceAll(x.ListUnshared(time.Time{}), "/var/www", www)).CombinedOutput()
		got := fmt.Sprint(slices.Sorted(strings.SplitSeq(regexp.MustCompile(`[\d.]+ `).ReplaceAllString(string(out), ""), "\x00")))
		if got != want || err != nil {
			t.Errorf("got %s and %v, want %s", got, err, want)
		}

		write(t, www+"/releases/blog/current/app/index.php", "", 0o644)
		_ = os.Symlink(www+"/blog/it's", www+"/releases/blog/current/app/it's")
	}
}

func TestPageMustNotGetWorse(t *testing.T) {
	s := newScene(site.Folder, 2)
	for answers, passes := range map[[2]string]bool{{"200 5", "302 0"}: true, {"403 5", "404 5"}: true, {"200 5", "403 5"}: false, {"200 5", "200 0"}: false} {
		script := "curl() { echo \"$code \"; }\n" + PagesScript(s.Site, s.Machines[0]) + "code=$0; good=$(list_if_good); code=$1; each_app page $self"
		if out, err := exec.Command("sh", "-euc", script, answers[0], answers[1]).CombinedOutput(); (err == nil) != passes {
			t.Errorf("%v: %v: %s", answers, err, out)
		}
	}
}

func TestNewServerIsLikeTheOthers(t *testing.T) {
	s := newScene(site.Shop, 2)
	s.edit("rs1", func(f *survey.Facts) {
		f.Packages = map[string]string{"php8.2-gmp": "8", "libapache2-mod-xsendfile": "1", "vim": "9"}
	})
	s.deployed("rs1")
	s.add(site.Web, site.Database)

	for release, gmp := range map[string]string{"12": "php8.2-gmp", "13": "php-gmp"} {
		s.edit("rs3", func(f *survey.Facts) { f.Release = release })
		r := newRecipe(s.Site, s.facts)
		got := fmt.Sprint(r.webPackages(s.Machines[2]))
		if got != "[apache2 libapache2-mod-php libapache2-mod-xsendfile "+gmp+" php-mysql]" || (r.copyModel(s.Machines[2]) == nil) != (release == "13") {
			t.Errorf("Debian %s gets %s", release, got)
		}
	}

	s.PHP = map[string]string{"set": "1"}
	script := "profile() { echo a=1; echo b=1; }\ntheirs='a=1\nb=s3cret\nextension=gmp.so\nset=2'\n" + newRecipe(s.Site, s.facts).likeness()
	out, err := exec.Command("sh", "-euc", script).CombinedOutput()
	if err == nil || !strings.Contains(string(out), "in:\nb\nextension=gmp.so\nSet") {
		t.Errorf("got %v: %s", err, out)
	}
}

func TestBackupBlockNeedsItsFile(t *testing.T) {
	s := newScene(site.Shop, 2)
	s.Keep = []string{AgentFile}

	for _, s.BackupPolicy = range []site.BackupPolicy{{BackupCopy: "/mnt"}, {KeyFile: "key"}, {BackupLines: []string{"keep_full 2"}}} {
		if _, err := Build(s.Site, s.facts); (err == nil) != (s.BackupCopy != "") {
			t.Errorf("%+v: %v", s.BackupPolicy, err)
		}
	}
}

func TestCopyTarget(t *testing.T) {
	s := newScene(site.Shop, 2)
	for place, want := range map[string]string{
		"/mnt/":              "/mnt/rs2-e3b0c442",
		"ssh://b@host:2/srv": "--rsh 'ssh -o BatchMode=yes -o ConnectTimeout=30 -p 2 -l b' host:/srv/rs2-e3b0c442",
	} {
		s.BackupCopy = place
		if got := newRecipe(s.Site, s.facts).CopyCommand(s.Machines[1]); got != copyScript+" all "+want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
