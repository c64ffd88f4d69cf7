package recipe

import "github.com/drover-lvs/drover/internal/deploy/plan"

// logRotation starts the timer that rotates the logs of the web server, PHP and the proxy. Their packages have the rules,
// but only recommend logrotate.
func (r *recipe) logRotation() plan.Plan {
	start := unit("start logrotate's timer", "logrotate.timer")
	start.Done += isMasked

	return plan.Plan{{Title: "Rotate the logs", Tasks: each(only(r.Web, r.serves), start)}}
}
