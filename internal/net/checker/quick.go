package checker

import (
	"context"
	"sync"
	"time"
)

// A QuickProbe connects to one server when the data path suspects it, and goes on while it fails. At most one connect
// is in flight, and at most five start in a second. It has no goroutine while it is idle.
type QuickProbe struct {
	to      Endpoint
	connect ConnectFunc
	changed func()
	ctx     context.Context
	cancel  context.CancelFunc

	mu      sync.Mutex // protects the remaining fields
	state   quickState
	reason  string
	timer   *time.Timer
	running bool
}

// NewQuickProbe starts to watch a server. A failure counts only once a connect has succeeded, unless trusted says that
// a health check connects there too. changed is called from another goroutine after each change of Failure.
func NewQuickProbe(to Endpoint, trusted bool, connect ConnectFunc, changed func()) *QuickProbe {
	q := &QuickProbe{to: to, connect: connect, changed: changed, state: quickState{trusted: trusted}}
	q.ctx, q.cancel = context.WithCancel(context.Background())
	q.mu.Lock()
	defer q.mu.Unlock()
	q.timer = time.AfterFunc(0, q.run)
	return q
}

// Suspect asks for a probe that begins after this call. It does not block.
func (q *QuickProbe) Suspect() {
	q.mu.Lock()
	defer q.mu.Unlock()

	if !q.state.reported {
		q.state.reported = true
		q.schedule()
	}
}

// Failure returns Refused or Silent with a reason while the server has failed, and otherwise empty values.
func (q *QuickProbe) Failure() (Outcome, string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.state.failure, q.reason
}

// Close ends the probes. It does not wait for a connect to return.
func (q *QuickProbe) Close() {
	q.cancel()
	q.timer.Stop()
}

// schedule sets the timer for the next probe. The caller holds mu.
func (q *QuickProbe) schedule() {
	if at, needed := q.state.due(); needed && !q.running {
		q.timer.Reset(time.Until(at))
	}
}

func (q *QuickProbe) run() {
	timeout, ok := q.begin()
	if !ok {
		return
	}

	began := time.Now()
	outcome, reason := q.connect(q.ctx, q.to, timeout)
	if q.ctx.Err() == nil && q.end(outcome, reason, time.Since(began)) {
		q.changed()
	}
}

// begin returns the timeout of a probe, or false if the timer has fired for nothing.
func (q *QuickProbe) begin() (time.Duration, bool) {
	q.mu.Lock()
	defer q.mu.Unlock()

	now := time.Now()
	if at, needed := q.state.due(); q.running || !needed || now.Before(at) || q.ctx.Err() != nil {
		return 0, false
	}

	q.running = true
	return q.state.begin(now), true
}

func (q *QuickProbe) end(outcome Outcome, reason string, took time.Duration) (changed bool) {
	q.mu.Lock()
	defer q.mu.Unlock()

	changed = q.state.end(outcome, took)
	if changed {
		q.reason = reason
	}

	q.running = false
	q.schedule()
	return changed
}
