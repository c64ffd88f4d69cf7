package recipe

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/plan/plantest"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

// fakeOrigin stages an upload as release $number, and lets the test's user own all files.
const fakeOrigin = `mkdir -p /var/www/site/app /var/www/releases/site/releases
chown() { :; }
runuser() { shift 3; "$@"; }
drover() { [ $2 = sync ] || { cp -a $4 staged; echo "{\"release\": ${number:-2}}"; }; }
`

// fill creates files that have their folder's name as their content. "NAME>TARGET" is a link.
func fill(t *testing.T, folder, content, names string) {
	for name := range strings.FieldsSeq(names) {
		name, target, isLink := strings.Cut(name, ">")
		must.NoError(t, os.MkdirAll(filepath.Dir(folder+"/"+name), 0o755))

		if isLink {
			must.NoError(t, os.Symlink(target, folder+"/"+name))
		} else {
			write(t, folder+"/"+name, content, 0o644)
		}
	}
}

func TestStaging(t *testing.T) {
	need.Programs(t, "rsync")

	for name, row := range map[string]struct {
		writable             string
		own, shared, release string // the files of the owner's folder, the shared tree, and the current release
		script, want         string // script runs in the staged release
	}{
		"plain":           {own: "index.php", script: "cat public/index.php; test -L database.ini", want: "own"},
		"a framework":     {own: "public/index.php", script: "readlink public", want: "app/public\n"},
		"a first copy":    {writable: "a/b", own: "a/b/c", script: "test -L app/a/b; cat app/a/b/c", want: "own"},
		"a shared copy":   {writable: "a", own: "a/b a/new/c", shared: "a/b", script: "cat app/a/b; find app/a/new -printf %y", want: "sharedd"},
		"the live copy":   {writable: "a", own: "a/b", release: "a/b", script: "test -L app/a; cat app/a/b", want: "release"},
		"both copies":     {writable: "a", own: "c", shared: "a/b", release: "a/b", script: "cat app/a/b; tar -xOf /var/backups/*/*", want: "releaseshared"},
		"excluded":        {own: "a.sql b/c.sql b/d e/f g/e/f", script: "cat commit; find app -type f | sort | xargs", want: "abc\napp/b/d app/g/e/f\n"},
		"a new folder":    {writable: "a/b", own: "c", script: "stat -Lc %F app/a/b", want: "directory\n"},
		"a new log":       {writable: "a/b.log", own: "c", script: "stat -Lc %F app/a/b.log", want: "regular empty file\n"},
		"a new .htaccess": {writable: ".htaccess", own: "c", script: "stat -Lc %F app/.htaccess", want: "regular empty file\n"},
		"a missing file":  {writable: "a.php", own: "c", want: "a.php does not exist"},
		"behind a link":   {writable: "a/b", own: "c/b a>c", want: "lies behind a link"},
		"older code":      {writable: "a", own: "a/b", shared: "a/old", release: "a/b", want: "would bring back files"},
		"a broken link":   {own: "a>/nowhere", want: "a -> /nowhere"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(site.Folder, 2)
			s.Writable = strings.Fields(row.writable)
			s.Exclude = []string{"*.sql", "/e"}

			own := t.TempDir()
			machines := plantest.New(t, fakeOrigin)
			fill(t, own, "own", row.own)
			fill(t, machines.Root+"/var/www/site/app", "shared", row.shared)
			fill(t, machines.Root+"/var/www/releases/site/current/app", "release", row.release)

			got := machines.Run(newStaging(newRecipe(s.Site, s.facts).Layout(), 2, "abc", site.Machine{}).task(own))
			if got.Err == nil {
				got = machines.Run(plan.Task{Check: true, Script: "cd staged\n" + row.script})
			}
			if (got.Err == nil) != (row.script != "") || !strings.Contains(got.Text(), row.want) {
				t.Errorf("got %q, want %q", got.Text(), row.want)
			}

			if _, err := os.Lstat(machines.Root + "/var/www/releases/site.upload"); err == nil {
				t.Error("the upload is still there")
			}
		})
	}
}

func TestStagingChecksTheNumber(t *testing.T) {
	s := newScene(site.Folder, 2)

	got := plantest.New(t, "number=3\n"+fakeOrigin).Run(newStaging(newRecipe(s.Site, s.facts).Layout(), 2, "abc", site.Machine{}).task(t.TempDir()))
	if !strings.Contains(got.Text(), "has become release 3, and not release 2") {
		t.Errorf("got %+v", got)
	}
}
