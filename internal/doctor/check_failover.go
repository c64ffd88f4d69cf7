package doctor

import (
	"strconv"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// checkFailover finds settings that keep VRRP from doing what its operator expects.
func checkFailover(f *Facts) (problems []status.Problem) {
	for i := range f.Routers {
		r := &f.Routers[i]
		for _, script := range r.FailingScripts {
			if r.State == status.StateMaster {
				problems = append(problems, f.describe(problem.TrackScriptFailing, status.Values{
					"instance": r.Name,
					"script":   script.Name,
					"weight":   strconv.Itoa(script.Weight),
					"reason":   script.Reason,
					"priority": strconv.Itoa(r.Priority),
				}))
			}
		}
	}

	if f.Config == nil {
		return problems
	}

	for _, p := range f.Config.Pitfalls() {
		if p.Instance != "" {
			problems = append(problems, f.describe(problem.NoPreemptIgnored, status.Values{
				"instance": p.Instance,
				"where":    where(p.At),
			}))
		}
	}

	return problems
}
