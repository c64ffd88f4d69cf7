package verdict

import (
	"fmt"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// setupGrace is how long a change to the host's network, such as adding a route, may keep failing
// before it is reported as a problem. When a link goes down, its routes fail for a moment, until
// the VRRP instance is in FAULT.
const setupGrace = 500 * time.Millisecond

// setup adds one problem to the verdict if changes to the host's network, such as adding a VIP or a
// route, have been failing for setupGrace. The problem names the first failure and counts the
// others.
func (j *judge) setup() {
	failed := slices.DeleteFunc(slices.Clone(j.SetupErrors), func(e status.SetupError) bool {
		return j.At.Sub(e.Since) < setupGrace
	})
	if len(failed) == 0 {
		return
	}

	reason := failed[0].Error
	if failed[0].Instance != "" {
		reason = failed[0].Instance + ": " + reason
	}
	if len(failed) > 1 {
		reason += fmt.Sprintf(" (and %d more)", len(failed)-1)
	}

	j.add(problem.SetupFailed, failed[0].Since, status.Values{"reason": reason})
}
