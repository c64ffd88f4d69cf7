package recipe

import (
	"slices"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/plan/plantest"
	"github.com/drover-lvs/drover/internal/deploy/site"
)

// find returns the first task with this title.
func find(t *testing.T, p plan.Plan, title string) plan.Task {
	t.Helper()

	for _, phase := range p {
		if i := slices.IndexFunc(phase.Tasks, func(t plan.Task) bool { return t.Title == title }); i >= 0 {
			return phase.Tasks[i]
		}
	}

	t.Fatalf("the plan has no task %q", title)
	return plan.Task{}
}

// fakeAgent fails each drain with the first of the $statuses that it has not used, and succeeds after the last.
const fakeAgent = `timeout() { shift; "$@"; }
ss() { case $* in *"$busy"*) echo ESTAB ;; esac; }
drover() {
    case $2 in
    status) echo '{"parts": [{"name": "files"}, {"name": "directors", "status": '"$report"'}]}' ;;
    drain) echo >>drains; echo refused >&2; set -- $statuses 0; shift $(($(wc -l <drains) - 1)); return $1 ;;
    esac
}
`

func TestDrain(t *testing.T) {
	s := newScene(site.Shop, 3)
	s.deployed("rs1")
	r := newRecipe(s.Site, s.facts)

	drains := map[string]plan.Func{
		"change": find(t, r.changeWebServers(), "leave the pools").Func,
		"leave":  find(t, r.retire(s.Machines[2]), "let its connections end").Func,
		"reboot": find(t, Reboot(s.Site, s.facts, s.Machines, nil), "let its connections end").Func,
	}

	const (
		done = `{"leaving": true, "directors": [{"drain": {}}]}`
		open = `{"leaving": true, "directors": [{"drain": {}}, {"drain": {"connections": 1}}]}`
		kept = `{"leaving": true, "directors": [{"drain": {"kept": ["web"]}}]}`
	)

	for name, row := range map[string]struct {
		statuses, report, busy string
		goOn                   string
	}{
		"drained":                {"", "null", "none", "change leave reboot"},
		"no drain":               {"1", `{"directors": [{}]}`, "none", "change"},
		"no director":            {"1", `{"leaving": true}`, "none", "change leave"},
		"not confirmed":          {"1", `{"leaving": true, "directors": [{"drain": {"connections": 1}}, {}]}`, "none", "change"},
		"the last server":        {"1", kept, "none", "change reboot"},
		"a download":             {"1", open, "192.0.2.100", "change reboot"},
		"a client of a database": {"1", open, "192.0.2.102", "change reboot"},
		"a reset connection":     {"1", open, "none", "change leave reboot"},
		"just ended":             {"1", done, "none", "change leave reboot"},
		"a role stays":           {"1 1", done, "none", ""},
		"no JSON":                {"1", "{", "none", ""},
	} {
		var got []string
		for kind, drain := range drains {
			v := vars{"statuses": row.statuses, "report": row.report, "busy": row.busy}
			if plantest.New(t, v.assign()+fakeAgent).Run(plan.Task{Func: drain}).Err == nil {
				got = append(got, kind)
			}
		}

		slices.Sort(got)
		if strings.Join(got, " ") != row.goOn {
			t.Errorf("%s: %q go on, want %q", name, got, row.goOn)
		}
	}

	// A primary stays in its pool during a change, so only the web's connections hold that drain up.
	for _, row := range []struct{ report, busy, drains string }{
		{kept, "192.0.2.101", "1"},
		{kept, "192.0.2.100", "3"},
		{open, "192.0.2.100", "3"},
		{`{"leaving": true, "directors": [{}]}`, "none", "3"},
	} {
		v := vars{"statuses": "124 124", "report": row.report, "busy": row.busy}
		got := plantest.New(t, v.assign()+fakeAgent).Run(plan.Task{Func: inOrder(drains["change"], check("wc -l <drains"))})
		if got.Text() != row.drains+"\n" {
			t.Errorf("%+v: got %+v", row, got)
		}
	}
}

func TestAwaitPools(t *testing.T) {
	s := newScene(site.Shop, 2)
	s.deployed("rs1")
	wait := plan.Task{Check: true, Func: newRecipe(s.Site, s.facts).awaitPools(s.Machines[0])}

	const (
		fakes = `eval "own=\$$machine"
drover() { case $own in '{'*) echo '{"virtual_servers": [{"real_servers": ['"$own"']}]}' ;; text) echo up ;; *) false ;; esac; }
systemctl() { echo "$own"; }`
		up = `{"address": "192.0.2.11:80", "alive": true}`
	)

	for name, row := range map[string]struct{ rs1, rs2, want string }{
		"up":                 {up, up, ""},
		"another is down":    {up, `{"address": "192.0.2.12:80"}`, ""},
		"its database":       {up, `{"address": "192.0.2.11:3306"}`, ""},
		"disabled":           {up, `{"address": "192.0.2.11:80", "alive": true, "leaving": true, "override": {"disabled": true}}`, ""},
		"a stopped director": {"inactive", up, ""},
		"down":               {up, `{"address": "192.0.2.11:80", "reason": "refused"}`, "192.0.2.11:80 is down (refused): see drover status on rs2"},
		"draining":           {`{"address": "192.0.2.11:443", "alive": true, "leaving": true}`, up, "192.0.2.11:443 is draining"},
		"status fails":       {up, "active", "drover status on rs2: exit status 1"},
		"status is no JSON":  {up, "text", "drover status on rs2: invalid character"},
		"all are stopped":    {"failed", "inactive", "no director runs"},
	} {
		got := plantest.New(t, vars{"rs1": row.rs1, "rs2": row.rs2}.assign()+fakes).Run(wait)
		if (got.Err == nil) != (row.want == "") || !strings.Contains(got.Text(), row.want) {
			t.Errorf("%s: got %v, want %q", name, got.Err, row.want)
		}
	}
}
