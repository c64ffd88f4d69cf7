package mariadb

import (
	"context"
	"reflect"
	"slices"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// calmAfter is how long an agent goes on inspecting all servers after a problem or a change. One change often brings
// another.
const calmAfter = 5 * time.Second

// A calmWatch lets the agent's loop keep its last inspection while the cluster is calm: healthy, and unchanged apart from
// commits. The agent then inspects its own server, and only pings the others.
//
// The facts of one inspection stay together. Beside an older position of the primary, a replica would seem to be ahead.
type calmWatch struct {
	since       time.Time // since when the cluster is healthy and unchanged; zero if it is not
	inspectedAt time.Time // the end of the last inspection
	own         *ownState // from the last round, or nil
}

// An ownState is what an inspection finds on the local server, without what each commit changes.
type ownState struct {
	facts    topology.Facts
	broken   bool
	unsafe   []Problem
	events   events   // only of the primary; inspectSelf reads a replica's
	audience audience // only of the primary
}

// poll brings the state of c up to date: by pings if the cluster is calm, and otherwise by an inspection.
func (w *calmWatch) poll(ctx context.Context, c *Cluster) {
	if w.isCalm(ctx, c) {
		return
	}

	c.probeAll(ctx)
	c.inspect(ctx)
	c.tryLogins(ctx)
	w.inspectedAt = time.Now()
}

// note takes the status at the end of a round.
func (w *calmWatch) note(c *Cluster, status *Status) {
	healthy := len(status.Problems) == 0 && status.Writes == WritesProtected && c.servers.states().Healthy()

	switch {
	case !healthy:
		w.since = time.Time{}
	case w.since.IsZero():
		w.since = time.Now()
	}
}

func (w *calmWatch) isCalm(ctx context.Context, c *Cluster) bool {
	before := w.own
	w.own = nil

	if w.since.IsZero() || time.Since(w.since) < calmAfter {
		return false
	}

	// The first reading is followed by an inspection, so no change can fall between the two.
	w.own = c.readOwnState(ctx)
	if before == nil {
		return false
	}

	// A repair or a change of passwords reads some servers again.
	reread := slices.ContainsFunc(c.servers, func(s *server) bool { return s.readAt.After(w.inspectedAt) })
	if reread || sleep.Elapsed(w.inspectedAt, time.Now(), inspectEvery) {
		return false
	}

	if !reflect.DeepEqual(before, w.own) || !c.servers.allBeat(ctx) || c.nextRepair().do != nil {
		w.since = time.Time{}
		return false
	}

	return true
}

// allBeat pings the servers. It reports whether each has its role, and a newer heartbeat than before.
func (l servers) allBeat(ctx context.Context) bool {
	var failed atomic.Bool
	l.inParallel(func(s *server) {
		before := s.Record.Heartbeat
		if !s.ping(ctx) || s.Record.Heartbeat <= before {
			failed.Store(true)
		}
	})

	return !failed.Load()
}

// readOwnState inspects the local server, and leaves its facts in c as they are. It returns nil after an error.
func (c *Cluster) readOwnState(ctx context.Context) *ownState {
	ctx, cancel := context.WithTimeout(ctx, session.AnswerTimeout)
	defer cancel()

	s := *c.self
	own := &ownState{}

	var err error
	s.Batch(ctx, &c.self.polls.own, func(ctx context.Context) { err = own.read(ctx, &s) })
	if s.Err != nil {
		c.self.Err = s.Err // they share the session
	}
	if err != nil {
		return nil
	}

	return own
}

func (o *ownState) read(ctx context.Context, s *server) (err error) {
	if err = s.refresh(ctx); err != nil {
		return err
	}

	o.facts = s.WithoutProgress()
	o.broken = s.Broken() || len(s.Injected()) > 0 || s.Writable && s.originsDue()
	o.unsafe = s.unsafeSettings(ctx)

	if !s.Writable {
		return nil
	}

	if o.events, err = s.readEvents(ctx); err != nil {
		return err
	}

	o.audience, err = s.readAudience(ctx)
	return err
}
