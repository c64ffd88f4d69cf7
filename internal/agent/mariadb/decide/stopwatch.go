package decide

import (
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
)

// A Stopwatch measures how long the primary has finished no commit, and how long no server has
// taken writes. It counts at most a second between two updates, so an agent that wakes from a
// freeze does not act on what it saw before.
type Stopwatch struct {
	at                         time.Time
	beat                       time.Duration
	epoch                      uint64
	SinceCommit, SinceWritable time.Duration
}

func (w *Stopwatch) Update(now time.Time, l topology.Servers) {
	passed := min(now.Sub(w.at), time.Second)
	w.at = now

	switch p := l.Writer(); {
	case p == nil:
		w.SinceCommit = 0
		w.SinceWritable = w.SinceWritable + passed
		if l.Primary() == nil { // a primary that comes back gets the whole of closedLimit
			w.SinceWritable = 0
		}
	case p.Record.Heartbeat != w.beat || p.Record.Epoch != w.epoch:
		*w = Stopwatch{at: now, beat: p.Record.Heartbeat, epoch: p.Record.Epoch}
	default:
		w.SinceCommit = w.SinceCommit + passed
		w.SinceWritable = 0
	}
}
