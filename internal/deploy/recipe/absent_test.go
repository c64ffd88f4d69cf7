package recipe

import (
	"fmt"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/plan/plantest"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
	"github.com/drover-lvs/drover/test/must"
)

func TestDirectorsConfirmTheAbsence(t *testing.T) {
	const fake = `drover() {
    case $1 in
    status) echo '{"virtual_servers": [{"real_servers": [{"address": "192.0.2.12:%d", "alive": true}, {"address": "192.0.2.13:80", "alive": true}]}]}' ;;
    vrrp) echo '[{"name": "site", "state": "%s"}]' ;;
    esac
}
mkdir -p /etc/keepalived
echo '%s' >/etc/keepalived/keepalived.conf
`
	const fence = "include /etc/drover/absent-rs2.*"

	for name, row := range map[string]struct {
		alivePort   int
		state, file string
		want        string
	}{
		"it is off":            {databasePort, "MASTER", fence, "<nil>"},
		"only ssh fails":       {80, "MASTER", fence, "still gets visitors"},
		"it may have the VIPs": {databasePort, "BACKUP", fence, "may still have them"},
		"a site of 0.4.0":      {databasePort, "MASTER", "", "apply with this Drover"},
	} {
		s := serving(site.Apache, 2)
		delete(s.facts, "rs2")

		x, err := NewReleaser(s.Site, s.facts, "")
		must.NoError(t, err)

		got := plantest.New(t, fmt.Sprintf(fake, row.alivePort, row.state, row.file)).Run(x.fence(1)[0].Tasks[0])
		if !strings.Contains(fmt.Sprint(got.Err), row.want) {
			t.Errorf("%s: got %v, want %s", name, got.Err, row.want)
		}
	}
}

func TestNoteNamesTheNextRelease(t *testing.T) {
	s := serving(site.Apache, 2)
	delete(s.facts, "rs2")

	x, err := NewReleaser(s.Site, s.facts, "")
	must.NoError(t, err)

	machines := plantest.New(t, "")
	must.NoError(t, machines.Run(find(t, x.fence(7), "leave a note for rs2")).Err)

	note := machines.Run(plan.Task{Check: true, Script: "cat " + healthFolder + "/absent/rs2"}).Text()
	if !strings.HasSuffix(strings.TrimSpace(note), " blog=7") || x.Current() != 2 {
		t.Errorf("the note is %q, and release %d is current", note, x.Current())
	}
}

func TestAServerWithTheCurrentReleaseTakesOver(t *testing.T) {
	s := serving(site.Apache, 2)
	delete(s.facts, "rs1")
	s.edit("rs2", func(f *survey.Facts) { f.Releases = []survey.Releases{{App: "site_wiki", Current: 2, Kept: []int{2}}} })
	s.edit("rs3", func(f *survey.Facts) { f.Releases[0].Origin = "rs1" })

	x, err := NewReleaser(s.Site, s.facts, "")
	must.NoError(t, err)

	if x.Origin() != "rs3" {
		t.Errorf("the origin is %s", x.Origin())
	}
}

func TestOnlyConfiguredTreesMove(t *testing.T) {
	const fake = `drover() { if [ $2 = status ]; then echo '{"trees": [{"origin": "rs2"}]}'; else echo "$*" >>moved; fi; }
mkdir -p /etc/drover
echo 'tree blog {' >` + AgentFile

	s := serving(site.Apache, 2)
	machines := plantest.New(t, fake)
	must.NoError(t, machines.Run(newRecipe(s.Site, s.facts).moveOrigins("move", s.Machines[1], "")).Err)

	if got := machines.Run(plan.Task{Check: true, Script: "cat moved"}).Text(); got != "files move-origin blog rs1\n" {
		t.Errorf("got %q", got)
	}
}

func TestWhatNeedsTheAbsentMachine(t *testing.T) {
	for name, row := range map[string]struct {
		absent  string
		change  func(*scene)
		release int
		want    string
	}{
		"nothing":            {"rs3", func(*scene) {}, 2, "<nil>"},
		"the first release":  {"rs3", func(*scene) {}, 0, "the first release needs all servers"},
		"a migration":        {"rs3", func(s *scene) { s.Migrate = "true" }, 2, "rs3 stores the backups"},
		"a store that stays": {"rs2", func(s *scene) { s.Migrate = "true" }, 2, "<nil>"},
		"the only director":  {"rs1", func(s *scene) { s.Machines[1].Roles = s.Machines[2].Roles }, 2, "the only director"},
	} {
		s := serving(site.Apache, row.release)
		row.change(s)
		delete(s.facts, row.absent)
		if row.release == 0 {
			s.edit("rs1", func(f *survey.Facts) { f.Releases = nil })
			s.edit("rs2", func(f *survey.Facts) { f.Releases = nil })
		}

		x, err := NewReleaser(s.Site, s.facts, "")
		if err == nil {
			_, err = x.Stage("code", "")
		}
		if !strings.Contains(fmt.Sprint(err), row.want) {
			t.Errorf("%s: got %v, want %s", name, err, row.want)
		}
	}
}

func TestSyncOverlooksOnlyTheAbsentServer(t *testing.T) {
	for output, want := range map[string]string{
		`[{"server": "rs2", "error": "away"}, {"server": "rs3"}]`: "<nil>",
		`[{"server": "rs3", "error": "no room"}]`:                 "rs3: no room",
		`[{"error": "paused"}]`:                                   "paused",
		"":                                                        "no agent",
	} {
		fake := "drover() { printf %s '" + output + "'; echo no agent >&2; return 1; }\n"

		got := plantest.New(t, fake).Run(plan.Task{Check: true, Func: syncWithout(site.Machine{Name: "rs2"})})
		if !strings.Contains(fmt.Sprint(got.Err), want) {
			t.Errorf("%s: got %v, want %s", output, got.Err, want)
		}
	}
}
