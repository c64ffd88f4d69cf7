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
	_ = d.do(context.Background(), func() { d.handleBFD(session, result) }) // fails only after shutdown, when results no longer matter
}

func (d *Director) handleBFD(session string, result checker.Result) {
	for key, refs := range d.byCheck {
		at := refs[0]
		check := &d.pools[at.pool].vs.RealServers[at.server].Checks[at.check]
		was := d.checkStates[key]
		if check.BFD == nil || check.BFD.Name != session || was.HasRun && was.Up == result.OK {
			continue
		}

		next := checker.State{Up: result.OK, HasRun: true, Since: was.Since, Last: result}
		if !result.OK {
			next.Failures = 1
		}
		if next.Up != was.Up {
			next.Since = result.At
		}

		d.handleReport(checker.Report{Key: key, State: next, Changed: next.Up != was.Up})
	}

	d.reconcile()
}
