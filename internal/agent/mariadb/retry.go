package mariadb

import (
	"errors"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/decide"
)

// maxRescues is how many failed attempts to rejoin may each leave a file in the rescue folder. More
// could fill the disk.
const maxRescues = 3

// A rescuedError is the error of a rejoin that has saved data before it failed.
type rescuedError struct{ error }

func (e rescuedError) Unwrap() error { return e.error }

// A retry spaces the attempts at one action.
type retry struct {
	action    decide.Action
	epoch     uint64
	failures  int
	rescues   int
	notBefore time.Time
}

// allows reports whether the action may run. Another action, or another primary, starts afresh.
func (r *retry) allows(now time.Time, a decide.Action, epoch uint64) bool {
	if a != r.action || epoch != r.epoch {
		*r = retry{action: a, epoch: epoch}
	}
	return r.rescues < maxRescues && !now.Before(r.notBefore)
}

// record takes the result of an attempt, and sets the pause before the next attempt.
func (r *retry) record(now time.Time, err error) {
	// Even a success needs a pause, until the samples show its effect.
	if err == nil {
		r.notBefore = now.Add(decideEvery)
		return
	}

	// A failed rejoin may have copied all data, so its pause doubles, up to about an hour.
	pause := time.Second
	if r.action == decide.Rejoin {
		pause <<= min(r.failures, 12)
	}
	r.notBefore = now.Add(pause)

	r.failures++
	if _, ok := errors.AsType[rescuedError](err); ok {
		r.rescues++
	}
}
