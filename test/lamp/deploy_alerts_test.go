//go:build lamp

package lamp

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/lamp"
	"github.com/drover-lvs/drover/test/must"
)

// takeIncidents returns the messages about incidents that the web hook has got since the last call,
// each as "STATE CODE: headline".
func (in *inbox) takeIncidents(t *testing.T) (incidents []string) {
	in.mu.Lock()
	defer in.mu.Unlock()

	for _, message := range in.messages[in.taken:] {
		body, isHook := strings.CutPrefix(message, "hook ")
		if !isHook {
			continue
		}

		var event status.Event
		must.NoError(t, json.Unmarshal([]byte(body), &event))
		if event.Incident != nil {
			incidents = append(incidents, fmt.Sprintf("%s %s: %s", event.State, event.Problem.Code, event.Message))
		}
	}

	in.taken = len(in.messages)
	return incidents
}

func (in *inbox) expectNoIncident(t *testing.T, work string) {
	t.Helper()
	if incidents := in.takeIncidents(t); len(incidents) > 0 {
		t.Errorf("planned work has sent %q:\n%s", incidents, work)
	}
}

// awaitIncident waits for a message in this state. It returns all messages about incidents that have come until then.
func (in *inbox) awaitIncident(t *testing.T, state string) (incidents []string) {
	t.Helper()

	must.NoError(t, lamp.Await(t.Context(), func() error {
		incidents = append(incidents, in.takeIncidents(t)...)
		if !slices.ContainsFunc(incidents, func(m string) bool { return strings.HasPrefix(m, state) }) {
			return fmt.Errorf("no incident is %s: the web hook has got %q", state, incidents)
		}
		return nil
	}))

	t.Logf("the web hook has got %q", incidents)
	return incidents
}

// expectFailedJobAlerts lets cron run a job that fails, and mends the job. The pair must send one message for each.
func expectFailedJobAlerts(t *testing.T, s lamp.Site, in *inbox) {
	deploy(t, s, `echo 'cron report "* * * * *" "test ! -e /run/broken"' >>site.conf; drover deploy apply`)
	in.expectNoIncident(t, "a new job")

	run(t, s, lab.Client, "drover deploy run --all --root -- touch /run/broken")
	opened := in.awaitIncident(t, status.IncidentOpened)

	run(t, s, lab.Client, "drover deploy run --all --root -- rm /run/broken")
	resolved := in.awaitIncident(t, status.IncidentResolved)

	expectText(t, strings.Join(slices.Concat(opened, resolved), "\n"), `^OPENED job_failed: .*report.*\nRESOLVED job_failed: .*$`)
}
