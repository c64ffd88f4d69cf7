package filesync

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/agent/filesync/replica"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/test/must"
)

func TestSettings(t *testing.T) {
	const inner = "tree up {; path /www/up; origin a; }"
	for _, row := range []struct{ name, tree, more, want string }{
		{"a tree in an excluded folder", "exclude /up/", inner, ""},
		{"a tree in another", "", inner, "tree site: the tree up is inside it: add exclude /up"},
		{"one path twice", "", "tree up {; path /www; origin a; }", "tree site: the tree up has the same path"},
		{"a served trash", "work_folder /www/work", "", "tree site: the work_folder /www/work is inside it, where visitors could read it"},
		{"the whole machine", "", "tree all {; path /; origin a; }", "expected a path in it, other than /"},
		{"an unknown receiver", "receivers c", "", `tree site: unknown server "c": expected a or b`},
		{"an unknown group", "allow_setgid 7 on", "", `"on": expected a group of this machine, or a number`},
		{"no receiver", "receivers a", "", "tree site: expected a receiver other than the origin"},
		{"a count for a share", "max_delete 50", "", `"50": expected a share from 0% to 100%`},
		{"a pattern of rsync", "exclude a/**", "", `"a/**": expected a pattern such as *.tmp or /var/cache; ** and .. don't work`},
		{"patterns of a shell", `exclude "[!i]*.php" /*/cache; exclude /www`, "", ""},
		{"a comma", "exclude config.php, *.swp", "", `"config.php,": the separator is part of the name: put only blanks between patterns`},
		{"the tree's own path", "exclude /www/config.php", "", `"/www/config.php": a path counts from the top of the tree: write /config.php`},
		{"a warning hides no error", "exclude a,; merge; shared", "", `a tree can be shared or merge, not both"a,": the separator is part of the name: put only blanks between patterns`},
		{"merging releases", "merge; releases 3", "", "a tree can have merge or releases, not both"},
		{"two kinds", "merge; shared", "", "a tree can be shared or merge, not both"},
		{"shared releases", "shared; releases 3", "", "a tree can be shared or have releases, not both"},
		{"a trash size without its unit", "trash_size 500", "", "expected at least 1M"},
		{"an unknown origin", "", "tree up {; path /up; origin c; }", `tree up: unknown server "c": expected a or b`},
		{"a server twice", "", "server c root@192.0.2.1:22", "the server a has this name or address already"},
		{"a path for a name", "", "server ../c 192.0.2.3", `"../c": expected a name of letters, digits, dots, dashes and underscores`},
	} {
		t.Run(row.name, func(t *testing.T) {
			file := t.TempDir() + "/drover.conf"
			text := "files {; server a 192.0.2.1; server b 192.0.2.2; tree site {; path /www; origin a;" + row.tree + "; };" + row.more + "; };"
			must.NoError(t, os.WriteFile(file, []byte(strings.ReplaceAll(text, ";", "\n")), 0o600))

			_, findings, err := daemon.Check([]daemon.Kind{Kind()}, file, syntax.Options{})
			got := ""
			for _, f := range findings {
				got += f.Reason
			}
			if err != nil || got != row.want {
				t.Errorf("got %q, %v; want %q", got, err, row.want)
			}
		})
	}
}

// An agent of 0.2.0 compares these texts with its own, and refuses the tree if they differ.
func TestTermsOfVersion020(t *testing.T) {
	for _, merge := range []bool{false, true} {
		tree := Tree{Rules: replica.Rules{Merge: merge, Exclude: []replica.Pattern{"*.tmp"}}}
		old := fmt.Sprintf(`merge %t, exclude ["*.tmp"]`, merge)
		if got := tree.terms(); got != old {
			t.Errorf("got %q, want %q", got, old)
		}

		tree.Shared = true
		if tree.terms() == old {
			t.Errorf("a shared tree has the terms %q too", old)
		}
	}
}

func TestTreeValues(t *testing.T) {
	for lines, want := range map[string]time.Duration{
		"trash 7d": 168 * time.Hour, "trash 1s": time.Second, "trash 7": forever, "trash 6m": forever, "trash 9d; trash 1d": forever,
		"trash 9d; trash 1d; trash 1d": forever,
	} {
		file := t.TempDir() + "/drover.conf"
		text := "files {; server a 192.0.2.1; server b 192.0.2.2; tree site {; path /www; origin a; exclude \"[!i]*.php\";" + lines + "; }; }"
		must.NoError(t, os.WriteFile(file, []byte(strings.ReplaceAll(text, ";", "\n")), 0o600))

		c, err := daemon.Settings[Config](Kind(), file, syntax.Options{})
		must.NoError(t, err)

		tree := c.Trees[0]
		if tree.Trash != want {
			t.Errorf("%s: the trash keeps files for %v, want %v", lines, tree.Trash, want)
		}
		if tree.Excludes("index.php") || !tree.Excludes("a/config.php") || strings.Contains(tree.terms(), "[!") {
			t.Errorf("[!i]*.php is misread, or agrees with a version that misreads it: %s", tree.terms())
		}
	}
}
