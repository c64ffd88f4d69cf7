package deploy

import (
	"fmt"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/deploy/recipe"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
)

func TestHold(t *testing.T) {
	request := recipe.Restore{From: "/mnt"}
	restores := Options{restore: &request}
	record := &site.Site{}
	data := &survey.Restored{Request: "--from /mnt"}

	for name, row := range map[string]struct {
		options Options
		facts   survey.Facts
		refusal string
		onHold  bool
	}{
		"bare":                     {restores, survey.Facts{}, "", true},
		"a site":                   {restores, survey.Facts{Applied: record}, "needs bare machines", true},
		"an interrupted apply":     {restores, survey.Facts{Pending: record}, "needs bare machines", true},
		"a removed site":           {restores, survey.Facts{Removed: true}, "needs bare machines", true},
		"a restored site":          {restores, survey.Facts{Applied: record, OnHold: true}, "To restore again, reinstall", true},
		"an interrupted restore":   {restores, survey.Facts{Pending: record, OnHold: true, Restored: data}, "", true},
		"another moment":           {restores, survey.Facts{OnHold: true, Restored: &survey.Restored{Request: "--to X"}}, "Go on with --to X", true},
		"an apply before the data": {Options{}, survey.Facts{OnHold: true}, "A restore has not ended", true},
		"an apply after the data":  {Options{}, survey.Facts{OnHold: true, Restored: data}, "", true},
		"an apply that goes live":  {Options{GoLive: true}, survey.Facts{Applied: record, OnHold: true}, "", false},
		"an ordinary apply":        {Options{}, survey.Facts{Applied: record}, "", false},
	} {
		s, _ := running(11)
		r := &Run{Site: s, contacts: []*contact{{Machine: s.Machines[0], facts: row.facts}}}
		r.Facts = factsOf(r.contacts)
		r.checkHold(row.options)

		if r.stopped() != (row.refusal != "") || !strings.Contains(fmt.Sprint(r.Findings), row.refusal) {
			t.Errorf("%s: got %v, want %q", name, r.Findings, row.refusal)
		}
		if r.Facts.OnHold() != row.onHold || r.goesLive != row.options.GoLive {
			t.Errorf("%s: on hold: %t, goes live: %t", name, r.Facts.OnHold(), r.goesLive)
		}
	}
}

func TestRestorePlansAsIfTheDataHadArrived(t *testing.T) {
	s, _ := running(11)
	s.Machines[0].Roles = []site.Role{site.Database}

	for _, earlier := range []*survey.Restored{nil, {Request: "--from /mnt"}} {
		r := &Run{Site: s, contacts: []*contact{{Machine: s.Machines[0], facts: survey.Facts{Restored: earlier}}}}
		r.Facts = factsOf(r.contacts)
		r.checkHold(Options{restore: &recipe.Restore{From: "/mnt"}})

		if got := r.Facts[s.Machines[0].Name].Restored; got == nil || earlier != nil && got != earlier {
			t.Errorf("after %v: got %v", earlier, got)
		}
	}
}

func TestRestoreOnlyReadsTheOldPlace(t *testing.T) {
	err := checkRestorable(site.Site{App: site.WordPress, Backups: "/mnt"}, recipe.Restore{From: "/mnt"})
	if !strings.Contains(fmt.Sprint(err), "would write to /mnt") {
		t.Errorf("got %v", err)
	}
}
