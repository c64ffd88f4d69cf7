package mariadb

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/decide"
	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
)

const (
	primaryTimeout = 300 * time.Millisecond // for the primary to answer, after all its witnesses have
	commitLimit    = 2 * time.Second        // for a primary that answers to show that it can commit
)

// Failover replaces a primary that is dead or can't commit. If the primary works, Failover keeps it and returns a Move
// whose Changed is false.
func (c *Cluster) Failover(ctx context.Context, e Election) (Move, error) {
	begin := time.Now()
	c.probeForFailover(ctx)

	if err := c.lockAll(ctx); err != nil {
		return Move{}, err
	}

	c.servers.forgive(ctx)

	if p := c.servers.writer(); p != nil {
		probe, cancel := context.WithTimeout(ctx, commitLimit)
		defer cancel()

		switch err := c.withSession(probe, p, func(p *server) error { return p.writeLogged(probe, "commit", advanceHeartbeat, 1) }); {
		case err == nil:
			return c.finishPromotion(ctx, p)
		case session.IsRefusal(err):
			return Move{}, c.refusalError(p, err)
		}

		if err := c.servers.strandAhead(ctx, p); err != nil && p.Err == nil {
			return Move{}, err
		}

		p.markDown(decide.ErrCantCommit)
	}

	move, err := c.replacePrimary(ctx, e, begin)
	if err != nil {
		return Move{}, err
	}

	return c.switchToUsed(ctx, e, move, begin)
}

// probeForFailover rereads the state of all servers. Once all but one have answered as semi-sync
// replicas (witnesses), it waits only a short time (primaryTimeout) for the remaining server, the
// primary. Safety does not depend on a dead primary's answer.
func (c *Cluster) probeForFailover(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	var witnesses atomic.Int32
	c.servers.inParallel(func(s *server) {
		c.probe(ctx, s)
		if s.Witness && int(witnesses.Add(1)) == len(c.servers)-1 {
			time.AfterFunc(primaryTimeout, cancel)
		}
	})
}

// replacePrimary fences the old primary and promotes the election's winner. If no server wins, the
// replicas reconnect to the old primary.
func (c *Cluster) replacePrimary(ctx context.Context, e Election, begin time.Time) (Move, error) {
	listening := c.servers.usable().where(func(s *server) bool { return s.Source.Exists() && !s.Source.IOStopped() })
	if err := c.trialElection(ctx, e, listening); err != nil {
		return Move{}, err
	}

	listening.inParallel(func(s *server) { s.fence(ctx) })

	next, risks, err := c.electAndApply(ctx, e)
	if err == nil {
		err = c.checkLimit(next)
	}
	if err == nil {
		risks, err = c.voteToReplace(ctx, e, next, &next.Record, risks)
	}
	if err != nil {
		listening.where(func(s *server) bool { return s.Source.Applying }).inParallel(func(s *server) {
			_ = s.Exec(context.WithoutCancel(ctx), s.Spell("START SLAVE IO_THREAD")) // status shows one that stays stopped
		})
		return Move{}, err
	}

	next = c.passToEqual(ctx, e, next)

	move, err := c.promote(ctx, next, nil)
	if err != nil {
		return Move{}, fmt.Errorf("%w; run the command again", err)
	}

	move.Risks = risks
	move.Seconds = time.Since(begin).Seconds()
	c.uncounted = c.countFailover(ctx, next, move)
	c.beginFirstTerm(ctx, next)

	return move, nil
}

// trialElection is a trial election, to find out whether the failover will be refused before any
// replica is disconnected from the old primary. A disconnected replica that is not applying can't
// reconnect, because that would delete its relay log. If one of the connected replicas (listening)
// is not applying, the winner first applies its relay log, and the election runs again.
func (c *Cluster) trialElection(ctx context.Context, e Election, listening servers) error {
	next, risks, err := c.elect(ctx, e)
	if err == nil && len(risks) == 0 {
		_, err = c.voteToReplace(ctx, e, next, decide.FinalRecord(c.servers.states()), nil)
	}
	if err != nil ||
		next.Errant() ||
		!slices.Contains(listening, next) ||
		!slices.ContainsFunc(listening, (*server).Broken) {
		return err
	}

	if err := next.control(ctx, "apply its relay log", "START SLAVE SQL_THREAD"); err != nil {
		return err
	}

	if err := c.awaitApplied(ctx, next, next.Received(), session.Forever); err != nil {
		return fmt.Errorf("%w; %s", err, c.applyCure())
	}

	_, _, err = c.elect(ctx, e)
	return err
}

func (c *Cluster) applyCure() string {
	return fmt.Sprintf("fix that without restarting %s and try again, or choose another server with --to", c.Flavor())
}

// fence stops the IO thread of the replica s, so that s acknowledges no more semi-sync commits. Once all replicas are
// fenced, the old primary can't finish a commit. A server that can't be fenced counts as down.
func (s *server) fence(ctx context.Context) {
	if !s.Source.Applying && !s.Errant() {
		_ = s.Exec(ctx, s.Spell("START SLAVE SQL_THREAD")) // applyRelayLog reports it, if this server wins
	}

	if err := s.Exec(ctx, s.Spell("STOP SLAVE IO_THREAD")); err != nil {
		s.markDown(err)
	}

	_ = s.refresh(ctx) // the error is in s.Err
}

// electAndApply elects the new primary and has it apply its relay log. It then elects again,
// because that log may reveal that the old primary committed without semi-sync. It returns the
// winner, and the risks of promoting it.
func (c *Cluster) electAndApply(ctx context.Context, e Election) (*server, []string, error) {
	for {
		next, risks, err := c.elect(ctx, e)
		if err != nil || next.Errant() || next.Applied.Behind(next.Received()) == 0 {
			return next, risks, err
		}

		if err := c.applyRelayLog(ctx, next); err != nil {
			return nil, nil, fmt.Errorf("%w; %s", err, c.applyCure())
		}
	}
}

func (c *Cluster) elect(ctx context.Context, e Election) (*server, []string, error) {
	candidates := c.preferUsed(decide.Candidates(c.servers.states()))
	if len(candidates) == 0 {
		return nil, nil, errors.New("no replica can take over: see drover mariadb status")
	}

	e, err := c.checkChoice(e, candidates[0])
	if err != nil {
		return nil, nil, err
	}

	name, err := e.Elect(ctx, candidates)
	if err != nil {
		return nil, nil, err
	}

	i := slices.IndexFunc(candidates, func(c decide.Candidate) bool { return c.Name == name })
	if i < 0 {
		return nil, nil, fmt.Errorf("the winner %q is no candidate", name)
	}

	next, err := c.servers.named(name)
	return next, candidates[i].Risks, err
}
