package connsync

import (
	"cmp"
	"errors"
	"log/slog"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

// adoptInterval is how often we try again to add a peer's connections to our connection table, if their real server was
// not configured here when they arrived.
const adoptInterval = time.Second

// adopt adds connections from other directors to the table and updates stats. It logs the error that it returns.
func adopt(t Table, connections []lvs.SyncedConnection, stats *Stats, log *rateLogger) error {
	n, err := t.Adopt(connections)
	stats.adopted.Add(uint64(n))
	if err != nil {
		stats.tableFails.Add(1)
		log.warn("take connections of others", err)
		return err
	}

	stats.waiting.Add(uint64(max(len(connections)-n, 0))) // n may include connections from earlier calls
	return nil
}

// adoptBatch is about how many connections an adopter parses before it adds them. So many stay in the CPU's cache.
const adoptBatch = 1024

// An adopter is a connection table that takes the bodies of datagrams. Those wait unparsed, at a quarter of the size.
type adopter struct {
	table  Table
	stats  *Stats
	log    *rateLogger
	parsed []lvs.SyncedConnection // reused
}

// adoptBodies adds the connections of datagrams to the table, in their order, and returns the
// table's first error. It skips a body that doesn't parse: the sender built it wrongly, so a resend
// would not help.
func (a *adopter) adoptBodies(bodies [][]byte) (first error) {
	for {
		for a.parsed = a.parsed[:0]; len(bodies) > 0 && len(a.parsed) < adoptBatch; bodies = bodies[1:] {
			m, err := parseConnections(a.parsed, bodies[0])
			if refusal, ok := errors.AsType[*Refusal](err); ok {
				a.stats.refused[refusal.Reason].Add(1)
				a.log.warn("drop connections", err)
			}

			a.parsed = m.Connections
			a.stats.leftOut.Add(uint64(m.LeftOut))
		}

		a.stats.receivedConnections.Add(uint64(len(a.parsed)))
		first = cmp.Or(first, adopt(a.table, a.parsed, a.stats, a.log))
		if len(bodies) == 0 {
			return first
		}
	}
}

// A rateLogger logs each distinct warning at most once a minute. It is for errors that can occur on
// every datagram, which the counters record in full.
type rateLogger struct {
	log        *slog.Logger
	lastLogged map[string]time.Time
}

func newRateLogger(log *slog.Logger) *rateLogger { return &rateLogger{log, map[string]time.Time{}} }

func (t *rateLogger) warn(what string, err error) {
	if last, ok := t.lastLogged[what]; ok && time.Since(last) < time.Minute {
		return
	}
	t.lastLogged[what] = time.Now()
	t.log.Warn(what, "error", err)
}
