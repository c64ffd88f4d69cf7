package verdict

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// firstReports is how long a director that has just started waits for all agents before it judges the jobs.
const firstReports = 30 * time.Second

// A placedRun is a job's run with the machine that ran it.
type placedRun struct {
	status.JobRun
	machine *status.Machine
}

// jobs adds a problem for each cron job whose last run has failed. Any server may get a job's next run, so a failure on
// one is over after a success on another. That holds even if the other has fallen silent since.
func (j *judge) jobs() {
	// An agent that has yet to answer may know of a later run.
	unheard := slices.ContainsFunc(j.Machines, func(m status.Machine) bool { return m.LastSeen.IsZero() })
	if unheard && j.At.Sub(j.Started) < firstReports {
		return
	}

	last := map[string]placedRun{}
	for i := range j.Machines {
		m := &j.Machines[i]
		for _, run := range m.Jobs {
			if run.Ended.After(last[run.Name].Ended) {
				last[run.Name] = placedRun{run, m}
			}
		}
	}

	for _, name := range slices.Sorted(maps.Keys(last)) {
		if run := last[name]; run.Status != 0 {
			j.add(problem.JobFailed, run.Ended, status.Values{
				"job":     name,
				"machine": run.machine.Name,
				"status":  strconv.Itoa(run.Status),
			})
		}
	}
}
