package decide

import (
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
)

// A Stopwatch measures how long the primary has finished no commit, and how long no server has
// taken writes. It counts at most a second between two updates, so an agent that wakes from a
// freeze does not act on what it saw before.
type Stopwatch struct {
	SinceCommit   time.Duration // for how long the writable primary has finished no commit
	SinceWritable time.Duration // for how long the primary has answered, but was read-only

	updated   time.Time
	heartbeat time.Duration
	epoch     uint64
}

// Update counts the time since the last call, according to the servers' current state.
func (w *Stopwatch) Update(now time.Time, l topology.Servers) {
	passed := min(now.Sub(w.updated), time.Second)
	w.updated = now

	switch p := l.Primary(); {
	case p == nil:
		// A primary that comes back gets the whole of readOnlyLimit.
		w.SinceCommit = 0
		w.SinceWritable = 0

	case !p.Writable:
		w.SinceCommit = 0
		w.SinceWritable += passed

	case p.Record.Heartbeat != w.heartbeat || p.Record.Epoch != w.epoch:
		*w = Stopwatch{updated: now, heartbeat: p.Record.Heartbeat, epoch: p.Record.Epoch}

	default:
		w.SinceCommit += passed
		w.SinceWritable = 0
	}
}
