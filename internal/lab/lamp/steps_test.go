package lamp

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/manual"
)

// TestGuide checks that the lab types all that the pages print, on the same machines and in the
// same order, and nothing else.
func TestGuide(t *testing.T) {
	commands := setup + chapters(wordPress) + chapters(https) + chapters(recovery)
	for _, page := range []string{"lamp.md", "zh/lamp.md"} {
		printed := strings.Join(manual.Scripts(t, "../../../docs/guide/"+page), "")
		if diff := cmp.Diff(parseSteps(commands), parseSteps(printed), cmp.AllowUnexported(Step{}), cmpopts.IgnoreFields(Step{}, "Chapter")); diff != "" {
			t.Errorf("%s (-lab +page):\n%s", page, diff)
		}
	}
}

func TestSteps(t *testing.T) {
	for _, row := range []struct {
		name   string
		config Config
		absent string // a regular expression
	}{
		{"five machines", Config{LAMP: lab.LAMP{Servers: 3}, Web: lab.Apache}, `nginx`},
		{"four", Config{LAMP: lab.LAMP{Servers: 2}, Web: lab.Nginx}, `apache|rs3|\.13`},
		{"three", Config{LAMP: lab.LAMP{Servers: 3, Combined: true}, Web: lab.Apache}, `director\d|rs1:`},
		{"WordPress", Config{LAMP: lab.LAMP{Servers: 2, App: lab.WordPress}, Web: lab.Nginx}, `apache|rs3|\.13|old-backups`},
		{"recovery", Config{LAMP: lab.LAMP{Servers: 3, App: lab.WordPress}, Web: lab.Apache, Repository: packaged}, `CREATE|cp -r|--primary\n`},
		{"two", Config{LAMP: lab.LAMP{Servers: 2, Combined: true}, Web: lab.Nginx}, `director\d|rs3|\.13|failover auto`},
	} {
		t.Run(row.name, func(t *testing.T) {
			var all string
			for _, s := range row.config.steps() {
				all += strings.Join(s.Nodes, " ") + "\n" + s.Commands + "\n"
				if slices.Contains(s.packages(), `\`) || s.packages() == nil && strings.Contains(s.Commands, "apt-get") {
					t.Errorf("packages %q from:\n%s", s.packages(), s.Commands)
				}
			}

			if found := regexp.MustCompile(row.absent).FindString(all); found != "" {
				t.Errorf("the steps mention %s", found)
			}
			if strings.Count(all, "real_server") != 3*row.config.Servers || strings.Count(all, "{") != strings.Count(all, "}") {
				t.Errorf("the pools are broken:\n%s", all)
			}
		})
	}
}

// TestPackaged checks that a reader gets from the package each file that the lab puts on its machines.
func TestPackaged(t *testing.T) {
	folder := t.TempDir()
	install := exec.Command("sh", "-ec", `(cd "$PAGES"; mkdir man8; touch man8/drover.8 drover.bash drover.zsh drover.fish)
		../../../deploy/install.sh drover`)
	install.Env = append(os.Environ(), "PROGRAM=/dev/null", "PREFIX=/usr", "PAGES="+folder, "DESTDIR="+folder)
	if out, err := install.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	err := fs.WalkDir(packaged, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}

		got, _ := packaged.ReadFile(path)
		want, err := os.ReadFile(filepath.Join(folder, installedAt(path)))
		if diff := cmp.Diff(string(want), string(got)); err == nil && diff != "" {
			t.Errorf("copy %s from deploy/systemd again (-package +lab):\n%s", path, diff)
		}

		return err
	})
	if err != nil {
		t.Error(err)
	}
}
