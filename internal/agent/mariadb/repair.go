package mariadb

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/decide"
	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
)

// A repair is a step that the agent can safely take by itself on its own database server. A repair never promotes a
// server, and never drops data.
type repair struct {
	state, message string // of the event to emit; an empty state emits none
	needsAll       bool   // it locks all servers, not only this one
	do             func(context.Context) error
}

var errNotNeeded = errors.New("the chore was not needed")

// runRepair runs the repair that is due, and returns it. It returns the zero repair if it did nothing, as when
// a command holds a lock.
func (c *Cluster) runRepair(ctx context.Context) (repair, error) {
	due := c.nextRepair()
	if due.do == nil {
		return repair{}, nil
	}

	err := c.runLocked(ctx, due)
	if errors.Is(err, errBusy) || errors.Is(err, session.ErrTooSlow) || errors.Is(err, errNotNeeded) {
		return repair{}, nil
	}

	return due, err
}

// runLocked runs a repair under the advisory locks that it needs. It does not wait for a lock.
func (c *Cluster) runLocked(ctx context.Context, due repair) error {
	locked := servers{c.self}
	if due.needsAll {
		locked = c.servers.usable()
	}

	ctx, cancel := context.WithTimeout(ctx, session.IdleTimeout)
	defer cancel()

	// If unlocking fails, the end of the session frees the lock.
	defer locked.inParallel(func(s *server) {
		if err := s.Exec(ctx, "DO RELEASE_ALL_LOCKS()"); err != nil {
			s.markDown(err)
		}
	})

	if err := locked.lock(ctx, 0); err != nil {
		return err
	}

	// Locking has refreshed the facts, which may call for another repair or for none.
	if c.nextRepair().message != due.message {
		return errNotNeeded
	}

	return due.do(ctx)
}

// nextRepair returns the agent's next automatic repair step for its own server, or the zero repair
// if none is due. Repairs of replication come first, so that a failing step for MariaDB's event
// scheduler can't block them.
func (c *Cluster) nextRepair() repair {
	s := c.self
	due := c.replicationRepair()
	used := s.schedule().On
	switch {
	case due.do != nil || !s.Usable():
		return due
	case s.SuperWritable && !c.unmanagedReplica(s):
		return repair{message: "is read-only for root again", do: s.makeReadOnly}
	case c.seen.runsEvents && !s.Writable && s != c.servers.primary():
		return repair{state: "PARKED", message: "is not the primary, and no longer runs events", do: s.parkEvents}
	case !c.schedulerGuarded(used):
		return repair{
			message: "sets how its scheduler starts",
			do:      func(context.Context) error { return c.guardScheduler(used) },
		}
	}

	return repair{}
}

// replicationRepair returns the repair that the local server's role calls for.
func (c *Cluster) replicationRepair() repair {
	s := c.self
	p := c.servers.writer()

	switch {
	case !s.Usable(), c.unmanagedReplica(s):
		return repair{}

	case s == c.servers.primary():
		return c.primaryRepair()

	case s.Writable && s.SemiSync:
		// A replaced primary with semi-sync can't commit, and a rejoin deals with it.
		return repair{}

	case s.Writable:
		return repair{state: "CLOSED", message: "is not the primary, and is read-only again", do: s.makeReadOnly}

	case p == nil:
		return repair{}

	case s.Broken(), c.seen.mismatched:
		return c.brokenReplicaRepair(p)
	}

	return c.replicaRepair(p)
}

// brokenReplicaRepair returns the repair for a local replica that can't apply all transactions of the primary p.
func (c *Cluster) brokenReplicaRepair(p *server) repair {
	s := c.self
	onlyUpkeep := s.Errant() && c.upkeep.found != nil

	switch {
	case onlyUpkeep && !c.servers.needLogsOf(s, c.upkeep.reached):
		return repair{
			state:   "REPAIRED",
			message: "has dropped its own FLUSH, ANALYZE or OPTIMIZE from its history",
			do: func(ctx context.Context) error {
				// The agent tries only once. After a failure, the operator runs rejoin.
				found := c.upkeep.found
				c.upkeep.found = nil
				return s.dialect.forgetUpkeep(ctx, s, found)
			},
		}

	case c.seen.mismatched && !s.Stranded():
		return repair{
			message: "has missed transactions of its primary",
			do:      func(ctx context.Context) error { return servers{s}.strandAhead(ctx, p) },
		}

	case s.Witness:
		fault := "has stopped applying"
		if s.UUID != "" && s.Errant() {
			fault = "has transactions of its own"
		}

		return repair{
			state:   "UNPROVEN",
			message: fault + ", so a failover can't rely on it",
			do:      func(ctx context.Context) error { return s.setWitness(ctx, false) },
		}
	}

	return repair{}
}

// replicaRepair returns the repair that brings a sound local replica closer to being a witness of the primary p.
func (c *Cluster) replicaRepair(p *server) repair {
	s := c.self
	acknowledges := s.Witness && s.Acking
	missedSwitchover := s.Source.Applying && !s.Follows(p.Address)

	switch {
	case s.halfAttached(p):
		return repair{
			message: "starts to apply",
			do:      func(ctx context.Context) error { return s.dialect.startApplier(ctx, s) },
		}

	case s.replicates(p) && !acknowledges:
		return repair{
			state:   "JOINED",
			message: "has caught up, and acknowledges the commits of " + p.Name,
			do:      func(ctx context.Context) error { return c.makeSelfWitness(ctx, p, time.Second) },
		}

	case s.holdsUp(p):
		return repair{
			state:   "FREED",
			message: "has freed commits whose acknowledgement was lost",
			do: func(ctx context.Context) error {
				if stuck, err := s.unstick(ctx, p); stuck {
					return err
				}
				return errNotNeeded
			},
		}

	case missedSwitchover && !s.divergedFrom(p):
		return repair{
			state:   "MOVED",
			message: "now replicates from " + p.Name,
			do: func(ctx context.Context) error {
				if _, err := c.needWriter(ctx); err != nil {
					return err
				}
				return c.repoint(ctx, s, p)
			},
		}
	}

	return repair{}
}

// primaryRepair returns the repair for a local server that is the primary.
func (c *Cluster) primaryRepair() repair {
	s := c.self

	if !s.Writable {
		if decide.MayReopen(c.servers.states(), &s.State) != nil {
			return repair{}
		}

		return repair{
			state:    "OPENED",
			message:  "is still the primary, and takes writes again",
			needsAll: true,
			do:       c.reopen,
		}
	}

	mode := s.Record.Alone
	replicas := c.servers.where(func(r *server) bool { return r.Follows(s.Address) && r.Source.Applying })

	replicasHaveLeft := mode == topology.AlonePlanned && len(replicas) == 0
	replicaIsBack := mode == topology.Alone && s.AckerCount > 0 && len(c.servers.witnesses(s)) > 0
	lostSemiSync := mode == topology.NotAlone && !s.SemiSync
	hasStaleTerms := !c.config.AutoFailover && s.Record.Notes[topology.TermsNote] != ""

	switch {
	case replicasHaveLeft:
		return repair{
			state:   "ALONE",
			message: "commits alone until a replica is back",
			do:      func(ctx context.Context) error { return s.markAlone(ctx, topology.Alone) },
		}

	case replicaIsBack, lostSemiSync:
		return repair{
			state:   "PROTECTED",
			message: "waits for a replica at each commit again",
			do:      func(ctx context.Context) error { return c.protect(ctx, s) },
		}

	case hasStaleTerms && s.Protected() && s.canCommit():
		return repair{
			message: "records that failover is manual",
			do:      func(ctx context.Context) error { return c.endTerms(ctx, s) },
		}

	case c.notesDue(s):
		return repair{
			message: "records its replicas and events",
			do:      func(ctx context.Context) error { return c.takeNotes(ctx, s) },
		}
	}

	return repair{}
}

// makeSelfWitness makes the local server a semi-sync replica of the primary p, once it has received
// all that p has committed so far. The caller must hold the local server's advisory lock
// (GET_LOCK).
func (c *Cluster) makeSelfWitness(ctx context.Context, p *server, limit time.Duration) error {
	if _, err := c.needWriter(ctx); err != nil {
		return err
	}

	if !p.SemiSync && p.Record.Alone == topology.NotAlone {
		return fmt.Errorf("%s has semi-sync off: start its agent, or run drover mariadb alone --end", p.Name)
	}

	if err := (servers{c.self}).strandAhead(ctx, p); err != nil {
		return err
	}

	if err := c.self.becomeWitness(ctx, p.Applied, limit); err != nil {
		return err
	}

	_, err := c.self.unstick(ctx, p)
	return err
}
