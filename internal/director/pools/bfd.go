package pools

import (
	"context"
	"time"

	"github.com/drover-lvs/drover/internal/net/checker"
)

// SetBFDState sets the result of every BFD_CHECK that tracks the named session. why is the failure
// reason if the neighbour is not reached.
func (d *Director) SetBFDState(session string, reached bool, why string, at time.Time) {
	result := checker.Result{At: at, OK: reached}
	if !reached {
		result.Reason = why
	}

	// The call fails only after shutdown, when results no longer matter.
	_ = d.do(context.Background(), func() { d.handleBFD(session, result) })
}

func (d *Director) handleBFD(session string, result checker.Result) {
	for key, refs := range d.byCheck {
		check := d.checkAt(refs[0])
		if check.BFD == nil || check.BFD.Name != session {
			continue
		}

		previous := d.checkStates[key]
		changed := previous.Up != result.OK
		if previous.HasRun && !changed {
			continue
		}

		next := checker.State{Up: result.OK, HasRun: true, Since: previous.Since, Last: result}
		if !result.OK {
			next.Failures = 1
		}
		if changed {
			next.Since = result.At
		}

		d.handleReport(checker.Report{Key: key, State: next, Changed: changed})
	}

	d.reconcile()
}
