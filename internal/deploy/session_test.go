package deploy

import (
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/drover-lvs/drover/internal/deploy/host"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
	"github.com/drover-lvs/drover/test/must"
)

// session returns a running site whose machines are all this one. rs11 is only a director, and rs12 does not answer.
func session() *Session {
	s, facts := running(11, 12, 13, 114)
	s.Machines[0].Roles = []site.Role{site.Director}
	s.Jobs = []site.Job{{Name: "a"}}

	v := &Session{Site: s}
	for _, m := range s.Machines {
		f := facts[m.Name]
		f.Applied = &s
		f.Units = []string{"cron"}
		v.contacts = append(v.contacts, &contact{Machine: m, host: host.Local(), facts: f})
	}

	v.contacts[1].err = errors.New("no route")
	return v
}

func TestTargets(t *testing.T) {
	for want, c := range map[string]Command{
		"rs13 <nil>":                        {},
		"rs11 <nil>":                        {Root: true},
		"rs12 rs13 rs114 <nil>":             {All: true},
		"rs12 rs114 <nil>":                  {On: []string{"192.0.2.114", "rs12"}},
		"rs11 is no web server: add --root": {On: []string{"rs11"}},
		`the site has no machine "rs"`:      {On: []string{"rs"}},
	} {
		targets, err := session().targets(c)
		got := ""
		for _, target := range targets {
			got += target.Name + " "
		}

		got += fmt.Sprint(err)
		if !strings.HasPrefix(got, want) {
			t.Errorf("%+v: got %s, want %s", c, got, want)
		}
	}
}

func TestRun(t *testing.T) {
	t.Setenv("HOME", t.TempDir())
	c := Command{Root: true, Words: []string{"sh", "-c", `cat; printf '%s\n\033' "$0"; exit 3`, "it's $a"}}
	for want, on := range map[string][]string{
		"input it's $a\n\x1b": nil,
		"rs13:  it's $a\nrs13:  ?\nrs114: it's $a\nrs114: ?\n": {"rs12", "rs13", "rs114"},
	} {
		var out strings.Builder
		c.On = on
		status, err := session().Run(t.Context(), c, strings.NewReader("input "), &out, io.Discard)
		if out.String() != want || status != 3 || (err != nil) != (on != nil) {
			t.Errorf("on %v: got %q, status %d, %v", on, &out, status, err)
		}
	}
}

// backups returns a machine's line with backups from these days of January.
func backups(days ...int) string {
	var entries []string
	for _, day := range days {
		entries = append(entries, fmt.Sprintf(`{"time": "2026-01-%02dT00:00:00Z"}`, day))
	}

	return "backups [" + strings.Join(entries, ",") + "]\n"
}

func TestStatus(t *testing.T) {
	const director = `director {"vrrp": [{"state": "MASTER"}], "verdict": {"problems": [{"level": "warning", "what": "A", "why": "b", "advice": "c"},` +
		`{"level": "warning", "code": "job_failed", "what": "J"}, {"level": "warning", "what": "A"}, {"level": "notice", "what": "D", "advice": "e"}]}}`
	v := session()
	got := Status{Jobs: []JobStatus{{Name: "a"}}}

	v.contacts[2].facts.Database = survey.Database{Running: true, Writable: true}
	for i, answer := range []string{director, "", "job a 9 1\njob b 99 0\n" + backups(2, 1) + "director", "job a 8 0\n" + backups(1) + "problem 500"} {
		got.add(v.Site, v.contacts[i], answer)
	}

	want := Status{
		Problems: []string{"A: b; c.", "rs12 does not answer: no route", "rs114: 500"}, Notices: []string{"D: e."},
		Machines: []MachineStatus{
			{"rs11", address(11), true, "", "MASTER", ""},
			{Name: "rs12", Address: address(12)},
			{"rs13", address(13), true, "", "", "primary"},
			{"rs114", address(114), true, "", "", "stopped"},
		},
		Jobs: []JobStatus{{"a", "rs13", time.Unix(9, 0), 1}}, Backup: time.Date(2026, 1, 2, 0, 0, 0, 0, time.UTC),
	}

	if diff := cmp.Diff(want, got, cmpopts.EquateComparable(netip.Addr{})); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}

	for _, answer := range []string{"director", "director {}", "problem no copy", "run unfinished"} {
		var s Status
		s.add(v.Site, v.contacts[0], answer)
		if len(s.Problems) != 1 {
			t.Errorf("%s gives the problems %q", answer, s.Problems)
		}
	}
}

func TestStatusOfAMachineWithoutTheSite(t *testing.T) {
	for name, row := range map[string]struct {
		facts survey.Facts
		want  string
	}{
		"a new machine": {survey.Facts{}, "rs11 is not in the site: run drover deploy apply."},
		"after remove":  {survey.Facts{Removed: true}, "The site was removed from rs11. Reinstall that machine before you deploy to it again."},
	} {
		v := session()
		v.contacts[0].facts = row.facts

		var s Status
		s.add(v.Site, v.contacts[0], "")
		if diff := cmp.Diff([]string{row.want}, s.Problems); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestStatusWithoutBackup(t *testing.T) {
	for _, answer := range []string{"", "backups", `backups [{"id": "a"}]`} { // the last backup can't be read
		v := session()
		s := Status{Backup: time.Now()} // another machine has listed one
		c := v.contacts[2]
		s.add(v.Site, c, answer)
		if len(s.Problems) != 1 || !strings.HasPrefix(s.Problems[0], "rs13 can't list any backup") {
			t.Errorf("%q gives the problems %q", answer, s.Problems)
		}

		s, c.facts.Applied.App = Status{}, site.None
		s.add(v.Site, c, answer)
		if len(s.Problems) != 0 {
			t.Errorf("a site without an app has the problems %q", s.Problems)
		}
	}
}

func TestSecretIsNotReleased(t *testing.T) {
	top := t.TempDir()
	must.NoError(t, errors.Join(os.MkdirAll(top+"/secrets/key", 0o700), os.Mkdir(top+"/app", 0o700)))
	s := site.Site{BackupPolicy: site.BackupPolicy{KeyFile: top + "/secrets/key"}}
	if checkPrivate(s, top) == nil || checkPrivate(s, top+"/app") != nil {
		t.Errorf("got %v and %v", checkPrivate(s, top), checkPrivate(s, top+"/app"))
	}
}
