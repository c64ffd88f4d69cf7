package recipe

import (
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/plan/plantest"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
	"github.com/drover-lvs/drover/test/must"
)

// fakePeers has rs2 off. rs3 answers with the file note, if there is one.
const fakePeers = `curl() { case "$*" in *192.0.2.13:*) cat note ;; *) return 7 ;; esac; }
systemctl() { echo "$*" >>systemctl.log; echo 0; }
sleep() { echo waits; exit 1; }
`

// serving returns a site with a wiki, whose blog has this release.
func serving(server string, release int) *scene {
	s := newScene(site.WordPress, 3)
	s.WebServer = server
	s.Extras = []site.Extra{{Name: "wiki", Domain: "wiki.example"}}
	s.deployed("rs1")

	for name := range s.facts {
		s.edit(name, func(f *survey.Facts) {
			f.Releases = []survey.Releases{{App: "blog", Current: release, Kept: []int{1, 2, 12}}}
		})
	}

	return s
}

func runCatchUp(s *scene, machines *plantest.Machines, words ...string) plantest.Result {
	script := arguments(words...) + newRecipe(s.Site, s.facts).catchUpText(s.Machines[0])
	return machines.Run(plan.Task{Check: true, Script: script})
}

// The script must leave the file that the next apply would write.
func TestCatchUpWritesWhatApplyWould(t *testing.T) {
	for _, server := range []string{site.Apache, site.Nginx, site.Drover} {
		for _, step := range [][2]int{{1, 2}, {2, 12}, {12, 1}} {
			machines := plantest.New(t, fakePeers)
			hosts := func(s *scene) (path, content string) {
				file := newRecipe(s.Site, s.facts).virtualHost(s.Machines[0]).File
				return file.Path, strings.ReplaceAll(file.Content, "/var/", machines.Root+"/var/")
			}

			before := serving(server, step[0])
			after := serving(server, step[1])
			path, content := hosts(before)
			copies := []string{machines.Root + path, machines.Root + plan.State + "/files" + machines.Root + path}
			for _, name := range copies {
				write(t, name, content, 0o644)
			}

			note := newRecipe(after.Site, after.facts).note("TOKEN")
			write(t, machines.Root+"/note", note, 0o644)
			fill(t, machines.Root, "", "share/drover/health/index.php var/www/releases/blog/current>releases/"+note[len("TOKEN blog="):])
			must.NoError(t, runCatchUp(before, machines, "wait").Err)

			_, want := hosts(after)
			for _, name := range copies {
				got, _ := os.ReadFile(name)
				if diff := cmp.Diff(want, string(got)); diff != "" {
					t.Errorf("%s, from release %d to %d (-want +got):\n%s", server, step[0], step[1], diff)
				}
			}
		}
	}
}

func TestCatchUp(t *testing.T) {
	const (
		health  = "share/drover/health/"
		behind  = health + "behind"
		token   = health + "caught-up/TOKEN"
		journal = "var/lib/drover/deploy/undo/1"
		old     = "var/www/releases/blog/current>releases/2 "
		arrived = "var/www/releases/blog/current>releases/12 "
		note    = "TOKEN blog=12"
	)

	for name, row := range map[string]struct {
		command, note, files string // without a note, no server answers
		passes               bool
		want                 []string // which of behind, token and journal exist afterwards
	}{
		"no note":                 {"check", "<html>", old, true, nil},
		"a note":                  {"check", note, old, false, []string{behind}},
		"a note that is met":      {"check", note, old + token, true, []string{token}},
		"a note that is undone":   {"check", "<html>", old + behind, true, nil},
		"a forged note":           {"check", "../x blog=12", old, true, nil},
		"alone":                   {"check", "", old, true, nil},
		"alone, and behind":       {"check", "", old + behind, false, []string{behind}},
		"the release is missing":  {"wait", note, old + journal, false, []string{behind, journal}},
		"the release has arrived": {"wait", note, arrived + journal, true, []string{token}},
		"for deploy":              {"now", "", arrived + journal + " " + behind, true, []string{token, journal}},
		"for deploy, too early":   {"now", "", old, false, nil},
	} {
		machines := plantest.New(t, fakePeers)
		fill(t, machines.Root, "", health+"index.php "+row.files)
		if row.note != "" {
			write(t, machines.Root+"/note", row.note, 0o644)
		}

		result := runCatchUp(serving(site.Apache, 2), machines, row.command, note)

		var got []string
		for _, file := range []string{behind, token, journal} {
			if _, err := os.Stat(machines.Root + "/" + file); err == nil {
				got = append(got, file)
			}
		}

		if diff := cmp.Diff(row.want, got); diff != "" || (result.Err == nil) != row.passes {
			t.Errorf("%s: %s (-want +got):\n%s", name, result.Text(), diff)
		}
	}
}

func TestOnlyTheChecksOfReleasedAppsHaveAFence(t *testing.T) {
	for app, want := range map[site.App]int{site.WordPress: 1, site.Existing: 0, site.None: 0} {
		config := newScene(app, 2).file(t, "rs1", directorFile)
		if got := strings.Count(config, "include /etc/drover/absent-rs2.*\n"); got != want {
			t.Errorf("%s: got %d, want %d in:\n%s", app, got, want, config)
		}
	}
}
