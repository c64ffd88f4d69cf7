package backup

import (
	"os"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/test/must"
)

func TestWarnings(t *testing.T) {
	const held = "; until then, no backup is pruned"
	dir := resolve(t.TempDir())
	must.NoError(t, os.Symlink(dir, dir+"/link"))

	for _, row := range []struct{ name, lines, want string }{
		{"days", "keep_for 30d", ""},
		{"a week in seconds", "keep_for 604800", ""},
		{"no time", "keep_for 0", ""},
		{"months", "keep_for 120m", `"120m" is in minutes: write hours, days or weeks, as in 30d` + held},
		{"no unit", "keep_for 3650", `"3650" is in seconds: write hours, days or weeks, as in 30d` + held},
		{"the key beside d", "keep_for 30s", `"30s" is in seconds: write hours, days or weeks, as in 30d` + held},
		{"plainly minutes", "keep_for 30min", `"30min" is less than an hour: a mistake is seldom noticed that soon`},
		{"two times", "keep_for 30d;keep_for 1d", "it is given twice, so line 2 is ignored: remove one of them" + held},
		{"two counts", "keep_full 9;keep_full 1", "it is given twice, so line 2 is ignored: remove one of them" + held},
		{"two places", "repository /other", "it is given twice, so line 2 is ignored: remove one of them"},
		{"the same line again", "keep_full 9;keep_full 9", ""},
		{"an override for this machine", "keep_full 9;@me keep_full 1", ""},
		{"an override that is overridden", "@me keep_full 9;keep_full 1", "it is given twice, so line 2 is ignored: remove one of them" + held},
		{"two blocks", "};backup {", "it is merged with the block in line 1: write them as one"},
		{"lines that add up", "folder /a;exclude *.log;exclude /none/*/cache /a/b", ""},
		{"a comma", "exclude a, b", `"a,": the separator is part of the name: put only blanks between patterns`},
		{"a path from the folder's top", "exclude /uploads/*.zip", `"/uploads/*.zip": it is in none of the folders: write the whole path`},
		{"the target of a link", "exclude DIR", ""},
		{"a linked folder", "folder DIR/link/www;exclude DIR/link/www/a", `"DIR/link/www/a": DIR/link/www is backed up under its real path: write DIR/www/a`},
	} {
		text := strings.NewReplacer(";", "\n", "DIR", dir).Replace("backup {;" + row.lines + ";repository /repo;folder /none/www;}")
		must.NoError(t, os.WriteFile(dir+"/conf", []byte(text), 0o600))

		got := ""
		c, err := daemon.Settings[Config](Kind(), dir+"/conf", syntax.Options{ID: "me"}, func(f syntax.Finding) { got += f.Reason })
		got = strings.ReplaceAll(got, dir, "DIR")
		if err != nil || got != row.want || c.Keep.Doubtful != strings.HasSuffix(row.want, held) {
			t.Errorf("%s: got %q, %+v, %v; want %q", row.name, got, c.Keep, err, row.want)
		}
	}
}

func TestRepositoryInAHomeFolder(t *testing.T) {
	const advice = ", not a folder in the user's home: write the whole path"
	file := t.TempDir() + "/conf"
	for place, want := range map[string]string{
		"ssh://nas/~/shop":    `"ssh://nas/~/shop" means /~/shop` + advice,
		"ssh://nas:23/./shop": `"ssh://nas:23/./shop" means /shop` + advice,
		"ssh://nas/.shop/~":   "",
		"/./shop":             "",
	} {
		must.NoError(t, os.WriteFile(file, []byte("backup {\nfolder /www\nrepository "+place+"\n}\n"), 0o600))
		got := ""
		_, err := daemon.Settings[Config](Kind(), file, syntax.Options{}, func(f syntax.Finding) { got += f.Reason })
		if err != nil || got != want {
			t.Errorf("%s: got %q, %v; want %q", place, got, err, want)
		}
	}
}
