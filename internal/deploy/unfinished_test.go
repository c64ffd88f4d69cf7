package deploy

import (
	"os"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/plan/plantest"
	"github.com/drover-lvs/drover/internal/deploy/recipe"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
	"github.com/drover-lvs/drover/test/must"
)

// interrupted returns a site with the releases 3 to 5. rs11 remembers the switch, and rs12 has a note for rs11 if it is behind.
func interrupted(link int, last *survey.Switch, behind bool) *Run {
	s, facts := running(11, 12)
	s.Extras = []site.Extra{{Name: "wiki"}}

	r := &Run{Site: s}
	for _, m := range s.Machines {
		f := facts[m.Name]
		f.Releases = []survey.Releases{{App: "blog", Current: link, Kept: []int{3, 4, 5}}}
		r.contacts = append(r.contacts, &contact{Machine: m, facts: f})
	}

	r.contacts[0].facts.Switch = last
	if behind {
		r.contacts[1].facts.Absent = map[string]string{"rs11": "TOKEN"}
	}

	return r
}

func TestRollbackAfterAnInterruption(t *testing.T) {
	for name, row := range map[string]struct {
		link   int
		last   *survey.Switch
		behind bool
		want   int
	}{
		"none":                          {5, nil, false, 4},
		"a rollback, before its link":   {5, &survey.Switch{From: 5, To: 4}, false, 4},
		"a rollback, after its link":    {4, &survey.Switch{From: 5, To: 4}, false, 4},
		"a release, before its link":    {4, &survey.Switch{From: 4, To: 5}, false, 4},
		"a release, after its link":     {5, &survey.Switch{From: 4, To: 5}, false, 4},
		"another app's release":         {4, &survey.Switch{Site: "wiki", From: 4, To: 5}, false, 3},
		"a link that was moved since":   {5, &survey.Switch{From: 3, To: 4}, false, 4},
		"a machine that died in an old": {4, &survey.Switch{From: 5, To: 4}, true, 3},
	} {
		r := interrupted(row.link, row.last, row.behind)
		x, err := recipe.NewReleaser(r.Site, factsOf(r.contacts), "")
		must.NoError(t, err)

		if got, err := r.chooseSwitch(x, Release{}); got.To != row.want || !got.IsRollback() {
			t.Errorf("%s: got %+v and %v, want a rollback to %d", name, got, err, row.want)
		}
	}
}

func TestOnlyItsRepetitionUndoesARollback(t *testing.T) {
	rollback := survey.Switch{From: 5, To: 4}
	release := survey.Switch{From: 4, To: 5}

	for name, row := range map[string]struct {
		last, next survey.Switch
		stays      bool
	}{
		"an apply after a release":   {release, survey.Switch{}, true},
		"an apply after a rollback":  {rollback, survey.Switch{}, false},
		"a release after a rollback": {rollback, survey.Switch{From: 4, To: 6}, false},
		"the same rollback":          {rollback, rollback, true},
	} {
		machines := plantest.New(t, "")
		journal := machines.Root + plan.State + "/undo"
		must.NoError(t, os.MkdirAll(journal, 0o700))

		r := interrupted(4, &row.last, false)
		r.switching = row.next
		r.engine = &plan.Engine{Shells: map[string]plan.Shell{"rs11": machines.Shell("rs11")}, State: plan.State}
		must.NoError(t, r.dropStaleJournals(t.Context()))

		if _, err := os.Stat(journal); (err == nil) != row.stays {
			t.Errorf("%s: the journal stays: %t", name, err == nil)
		}
	}
}

func TestStatusAdvisesARollback(t *testing.T) {
	for want, last := range map[string]survey.Switch{
		"To finish it, run: drover deploy rollback --site wiki": {Site: "wiki", From: 5, To: 4},
		"Repeat it, or go back with: drover deploy rollback":    {From: 4, To: 5},
	} {
		if got := switchAdvice(&last); !strings.HasSuffix(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
