package mariadb

import (
	"context"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
)

// An inspection holds what Cluster.inspect and inspectSelf find beyond each server's basic state:
// problems, the hosts that may acknowledge commits, and scheduled events.
type inspection struct {
	problems []Problem
	ackers   topology.Ackers // the ackers note that the primary should store
	events   events          // of the primary
	complete bool            // all queries to the primary succeeded

	mismatched bool // the local server has missed transactions of the primary for good
	runsEvents bool // the local server has enabled events; only the agent asks
}

// inspect reads each server's unsafe settings, the primary's scheduled events, and the hosts that may acknowledge its
// commits. It stores the findings in c.seen. It also tracks the replicas that have stopped receiving.
func (c *Cluster) inspect(ctx context.Context) {
	c.seen = inspection{problems: c.unsafeSettings(ctx)}

	p := c.servers.writer()
	if p == nil {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, session.AnswerTimeout)
	defer cancel()

	var err error
	p.Batch(ctx, &p.polls.primary, func(ctx context.Context) {
		c.seen.ackers, err = c.observeAckers(ctx, p)
		if err == nil {
			c.seen.events, err = p.readEvents(ctx)
		}
	})

	c.seen.complete = err == nil
	c.seen.problems = slices.Concat(c.servers.ackerProblems(p, c.seen.ackers), c.seen.events.problems(p), c.seen.problems)
	c.servers.where(func(s *server) bool { return s.skipped(p) }).refresh(ctx)

	if slices.ContainsFunc(c.servers, func(s *server) bool { return s.aheadOf(p) || len(s.foreign(p)) > 0 }) &&
		p.refresh(ctx) != nil {
		return // it counts as down
	}

	c.seen.mismatched = c.self.mismatched(p)
	if err != nil {
		c.seen.problems = append(c.seen.problems,
			problem(p.Name, "FAILED", "see its error log", "does not list its replicas and events: %s",
				session.Brief(err))...)
	}

	c.trackStalls(time.Now(), p)
}

// inspectSelf checks a local server that is not the primary for what the agent can repair: errant maintenance
// statements and enabled events.
func (c *Cluster) inspectSelf(ctx context.Context) {
	s := c.self
	c.upkeep.update(ctx, s)

	if p := c.servers.primary(); s.Usable() && p != nil && p != s {
		ctx, cancel := context.WithTimeout(ctx, session.AnswerTimeout)
		defer cancel()

		s.Batch(ctx, &s.polls.events, func(ctx context.Context) {
			e, _ := s.readEvents(ctx) // the next round asks again
			c.seen.runsEvents = len(e.named(eventEnabled)) > 0
		})
	}
}

// A stall records the position at which a replica has stopped receiving, and since when.
type stall struct {
	reading
	since time.Time
}

// stallLimit is how long a connected replica may receive nothing while the primary has more.
const stallLimit = 2 * time.Second

// trackStalls updates c.stalls, which has an entry for each connected replica that has not received all of p's
// transactions. An entry keeps its start time until the replica receives more.
func (c *Cluster) trackStalls(now time.Time, p *server) {
	stalls := map[string]stall{}
	for _, s := range c.servers.usable().where(func(s *server) bool { return s.Follows(p.Address) }) {
		if old, ok := c.stalls[s.Name]; ok && s.standsAt(old.reading) {
			stalls[s.Name] = old
		} else if r := s.reading(p); s.standsAt(r) {
			stalls[s.Name] = stall{r, now}
		}
	}

	c.stalls = stalls
	c.stallsAt = now
}

func (c *Cluster) standsStill(s *server) bool {
	st, ok := c.stalls[s.Name]
	return ok && c.stallsAt.Sub(st.since) >= stallLimit
}

// awaitStalls waits until each replica that is behind the primary has received more, or for stallLimit at most.
func (c *Cluster) awaitStalls(ctx context.Context) {
	p := c.servers.writer()
	if p == nil {
		return
	}

	c.trackStalls(time.Now(), p)

	first := c.stalls
	_ = session.Poll(ctx, stallLimit, func() (bool, error) { // the next inspection has the result
		return !slices.ContainsFunc(c.servers, func(s *server) bool {
			st, ok := first[s.Name]
			return ok && s.refresh(ctx) == nil && s.standsAt(st.reading)
		}), nil
	})
}

// notesDue reports whether the writable primary p should update drover.notes: the last inspection
// saw other acknowledging hosts or scheduled events than are stored, and a commit on p is likely to
// finish.
func (c *Cluster) notesDue(p *server) bool {
	_, changed := p.nextSchedule(c.seen.events)
	return c.seen.complete &&
		p.canCommit() &&
		(changed || p.originsDue() || !p.Record.Notes.Has(topology.AckersNote, c.seen.ackers))
}

// takeNotes stores in drover.notes which hosts may acknowledge commits, and the state of the event
// scheduler and its events. p is the writable primary, and must be locked.
func (c *Cluster) takeNotes(ctx context.Context, p *server) error {
	a, err := c.observeAckers(ctx, p)
	if err != nil {
		return err
	}

	if err := c.writeNote(ctx, p, topology.AckersNote, a); err != nil {
		return err
	}

	if err := c.noteOrigins(ctx, p); err != nil {
		return err
	}

	return c.noteEvents(ctx, p)
}
