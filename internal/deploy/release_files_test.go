package deploy

import (
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/deploy/plan/plantest"
	"github.com/drover-lvs/drover/internal/deploy/recipe"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

// writeFiles creates files that were saved at this time. The map has their contents.
func writeFiles(t *testing.T, folder string, saved time.Time, files map[string]string) {
	for name, content := range files {
		path := filepath.Join(folder, name)
		must.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
		must.NoError(t, os.WriteFile(path, []byte(content), 0o644))
		must.NoError(t, os.Chtimes(path, saved, saved))
	}
}

func TestCompareFiles(t *testing.T) {
	s, facts := running(11)
	s.Machines[0].Roles = []site.Role{site.Director, site.Web, site.Database}
	s.Backups = "/mnt"
	s.WriterVIP = address(101)
	s.ReaderVIP = address(102)

	x, err := recipe.NewReleaser(s, facts, "")
	must.NoError(t, err)

	machines := plantest.New(t, "")
	live := machines.Root + "/var/www/blog"
	own := recipe.Folder{Path: t.TempDir(), Exclude: []string{"excluded"}}

	writeFiles(t, live, noon, map[string]string{
		"same": "1", "updated by the site": "2", "edited by the owner": "1", "only\nthere": "1", "excluded": "1", "debug.log": "1",
		"travel.log/page": "1", "a folder for the owner": "1", "a link for the owner": "1",
		"wp-content/uploads/same": "1", "wp-content/uploads/logo": "1", "wp-content/uploads/picture": "1",
	})
	writeFiles(t, own.Path, noon.Add(-time.Hour), map[string]string{"same": "1", "updated by the site": "1", "excluded": "1"})
	writeFiles(t, own.Path, noon.Add(time.Hour), map[string]string{
		"edited by the owner": "2", "new": "1", ".htaccess": "1", "a folder for the owner/page": "1",
		"wp-content/uploads/same": "1", "wp-content/uploads/logo": "2", "wp-content/uploads/new": "1",
	})

	for _, link := range []string{live + "/link", own.Path + "/link", own.Path + "/a link for the owner", own.Path + "/wp-content/uploads/link"} {
		must.NoError(t, os.Symlink("same", link))
	}

	got, err := compareFiles(t.Context(), machines.Shell("rs1"), x, own)
	must.NoError(t, err)

	want := fileDifferences{
		lost:     []string{"a folder for the owner", "excluded", "only\nthere", "travel.log/page"},
		outdated: []string{"updated by the site"},
		replaced: []string{"a folder for the owner/page", "a link for the owner", "edited by the owner", "new"},
		ignored:  []string{"wp-content/uploads/link", "wp-content/uploads/logo", "wp-content/uploads/new"},
	}
	if diff := cmp.Diff(want, got, cmp.AllowUnexported(want)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}

	for drop, want := range map[bool]string{
		false: "true [a folder for the owner excluded only?there travel.log/page]true [updated by the site]",
		true:  "false [a folder for the owner excluded only?there travel.log/page]false [updated by the site]",
	} {
		found := got.findings(drop)
		if got := fmt.Sprintf("%t %s%t %s", found[0].Stops, found[0].Files, found[1].Stops, found[1].Files); got != want {
			t.Errorf("drop %t: got %s, want %s", drop, got, want)
		}
	}
}

func packed(t *testing.T, text string) string {
	var out strings.Builder
	w := gzip.NewWriter(&out)

	_, err := io.WriteString(w, text)
	must.NoError(t, errors.Join(err, w.Close()))

	return out.String()
}

func TestFindExposed(t *testing.T) {
	const dump = "/*M!999999\\- enable the sandbox mode */\n-- MariaDB dump 10.19\n"
	const key = "-----BEGIN OPENSSH PRIVATE KEY-----\n"

	for name, row := range map[string]struct {
		files map[string]string
		want  []string
	}{
		"dumps":   {map[string]string{"a.txt": dump, "b.sql.gz": "", "c.db": "SQLite format 3\x00"}, []string{"a.txt", "b.sql.gz", "c.db"}},
		"keys":    {map[string]string{"id": key, ".well-known/id": key, "cert.pem": "-----BEGIN CERTIFICATE-----"}, []string{".well-known/id", "id"}},
		"copies":  {map[string]string{"wp-config.php.bak": "", "wp-config.php": "", "config.php.dist": ""}, []string{"wp-config.php.bak"}},
		"Windows": {map[string]string{"a": "\ufeff" + key, "b": "\xff\xfe" + strings.Join(strings.Split(dump, ""), "\x00")}, []string{"a", "b"}},
		"others": {
			map[string]string{"a.sql": "CREATE TABLE a;\nINSERT INTO a", "b": "PGDMP", "c.sql (1).gz": "", "d.php~": "", "e.json": `"private_key": "` + key},
			[]string{"a.sql", "b", "c.sql (1).gz", "d.php~", "e.json"},
		},
		"settings": {map[string]string{"prod.env": "A=1\nDB_PASSWORD=x", "empty.env": "APP_KEY=\n"}, []string{"prod.env"}},
		"packed":   {map[string]string{"a.gz": packed(t, dump), "b.gz": packed(t, "text")}, []string{"a.gz"}},
		"private":  {map[string]string{".ssh/id": key, "key.php": key, "excluded": key, "schema.sql": "CREATE TABLE"}, nil},
		"public":   {map[string]string{"public/index.php": "", "public/id": key, "storage/id": key}, []string{"public/id"}},
	} {
		folder := recipe.Folder{Path: t.TempDir(), Exclude: []string{"excluded"}}
		writeFiles(t, folder.Path, noon, row.files)

		found, err := findExposed(folder, site.Folder)
		must.NoError(t, err)

		if diff := cmp.Diff(row.want, append(found, survey.Finding{})[0].Files); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestFindExposedFollowsLinks(t *testing.T) {
	folder := recipe.Folder{Path: t.TempDir()}
	writeFiles(t, folder.Path, noon, map[string]string{"public/index.php": "", "a.p12": "", "b/c.p12": "", "b2/d.p12": ""})
	must.NoError(t, os.Symlink("../a.p12", folder.Path+"/public/a"))
	must.NoError(t, os.Symlink("../b/", folder.Path+"/public/b"))

	found, err := findExposed(folder, site.Folder)
	must.NoError(t, err)

	if len(found) != 1 || fmt.Sprint(found[0].Files) != "[a.p12 b/c.p12]" {
		t.Errorf("got %+v", found)
	}
}

func TestCommitOf(t *testing.T) {
	need.Programs(t, "git")

	folder := t.TempDir()
	git := func(command string) {
		arguments := strings.Fields("-c user.name=a -c user.email=a@example.org -C " + folder + " " + command)
		must.NoError(t, exec.Command("git", arguments...).Run())
	}
	expect := func(below, pattern string) {
		t.Helper()
		if got := commitOf(t.Context(), folder+below); !regexp.MustCompile(pattern).MatchString(got) {
			t.Errorf("got %q, want %s", got, pattern)
		}
	}

	writeFiles(t, folder, noon, map[string]string{"app/index.php": "1", "build/index.php": "1"})
	expect("", "^$")

	git("init")
	git("add app")
	git("commit -m first")
	expect("/app", "^[0-9a-f]{12}$")
	expect("/build", "^$")

	writeFiles(t, folder, noon, map[string]string{"app/new.php": "1"})
	expect("/app", `^[0-9a-f]{12}\+changes$`)
}
