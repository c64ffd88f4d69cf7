package mariadb

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/mariadb/decide"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/cluster/arbiter"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/daemon"
)

// act runs an action that v has shown to be due. The view may be out of date, so each action reads the servers again.
func (p *pilot) act(ctx context.Context, action decide.Action, v *decide.View) error {
	c, err := p.open()
	if err != nil {
		return err
	}
	defer c.Close()

	switch action {
	case decide.FailOver:
		return p.failover(ctx, c, v)
	case decide.Rejoin:
		return p.rejoin(ctx, c, v)
	default:
		return p.actAsPrimary(ctx, c, action, v)
	}
}

// actAsPrimary runs an action of the primary's agent. It returns errNotNeeded if the action is no longer due.
func (p *pilot) actAsPrimary(ctx context.Context, c *Cluster, action decide.Action, v *decide.View) error {
	// A silent server would delay the action, and the arbiters' votes stand in for its answer.
	c.servers.inParallel(func(s *server) {
		if sample := v.Servers.At(s.Address.String()); sample.Err == nil {
			c.probe(ctx, s)
		}
	})

	// Going on alone changes the replicas too.
	affected := servers{c.self}
	if action == decide.GoAlone || action == decide.Reopen {
		affected = c.servers
	}
	if err := affected.usable().lock(ctx, c.lockWait); err != nil {
		return err
	}

	s := c.self
	if s != c.servers.primary() {
		return errNotNeeded
	}

	recordedAlone := s.Record.Alone != topology.NotAlone
	stillWaiting := s.Writable && s.LacksAcks() && s.Record.Heartbeat == v.Self.Record.Heartbeat
	restartedAlone := !s.Writable && recordedAlone

	switch {
	case action == decide.BeginTerm:
		return c.beginTerm(ctx, s)

	case action == decide.AnnounceAlone && recordedAlone:
		return c.announce(ctx, s, arbiter.Alone)

	case action == decide.GoAlone && stillWaiting, action == decide.Reopen && restartedAlone:
		if err := c.aloneByVote(ctx); err != nil {
			return err
		}

		p.report("ALONE", "%s has no replica, and commits alone with the cluster's consent", s.Name)
		return nil
	}

	return errNotNeeded
}

// report emits a warning about a server. The server's name is the first argument of the format.
func (p *pilot) report(state, format, server string, args ...any) {
	message := fmt.Sprintf(format, append([]any{server}, args...)...)
	p.emit(daemon.Event{State: state, Subject: server, Level: slog.LevelWarn, Message: message})
}

// failover replaces the primary, and counts the move against failover_limit.
func (p *pilot) failover(ctx context.Context, c *Cluster, v *decide.View) error {
	// The lease only keeps the other agents from trying too. Safety comes from the fence, the proof and the vote.
	if err := p.lease.acquire(ctx); err != nil {
		return err
	}

	c.Unused = p.unused()
	c.automatic = true

	move, err := c.Failover(ctx, Operator{})
	p.lease.release(ctx, store.State{})
	if err != nil || !move.Changed {
		// A primary that seemed to hang gets its whole time again before the next attempt.
		p.stopwatch.SinceCommit = 0
		return err
	}

	if move.From == move.To {
		p.report("OPENED", "%s is still the primary, and takes writes again", move.To)
		return nil
	}

	p.report("FAILOVER", "%s has taken over from %s, with every acknowledged commit", move.To, move.From)
	if move.Warning != "" {
		p.report("UNUSED", "%s is the primary, but %s", move.To, move.Warning)
	}
	if c.uncounted != nil {
		p.report("UNCOUNTED", "%s can't record this failover, so only etcd counts it for failover_limit: %v",
			move.To, c.uncounted)
	}

	p.countInStore(ctx, v.Servers.Latest().Epoch, storedFailover{move.To, c.servers.latest().Heartbeat})
	return nil
}

// countInStore records a failover as a key that expires after the limit's period. This count holds whatever the
// machines' clocks say, and Drover 0.3.0 reads no other. Errors are ignored, because a note counts the failover too.
func (p *pilot) countInStore(ctx context.Context, oldEpoch uint64, f storedFailover) {
	ctx, cancel := context.WithTimeout(ctx, voteTimeout)
	defer cancel()

	period, err := p.lease.store.Grant(ctx, p.config.FailoverLimit.Period)
	if err != nil {
		return
	}
	period.Detach()

	key := fmt.Sprint(p.quorum.Prefix(), recentKey, oldEpoch)
	_, _ = p.lease.store.Commit(ctx, store.Txn{Put: map[string][]byte{key: f.encode()}, Lease: period.ID()})
}

// rejoin makes the local server a replica, as the command does. It clones if the primary's logs
// don't reach back far enough.
func (p *pilot) rejoin(ctx context.Context, c *Cluster, v *decide.View) error {
	unlock, err := c.config.lockRejoin(ctx, 0)
	if err != nil {
		return err
	}
	defer unlock()

	c.probeAll(ctx)
	writer := c.servers.writer()
	if writer == nil || !decide.MustRejoin(&c.self.State, &writer.State) {
		return errNotNeeded
	}

	j, err := c.rejoin(ctx, false)
	if cloneWouldHelp(err) && !j.Cloned {
		j, err = c.rejoin(ctx, true)
	}

	// An agent that is stopping must not wait for the old data to load. It finds the journal at its next start.
	if ctx.Err() == nil {
		err = c.undoAfter(ctx, err)
	}

	if j.Rescued != "" {
		p.report("RESCUED", "%s has saved what only it had in %s", v.Self.Name, j.Rescued)
		if err != nil {
			return rescuedError{err}
		}
	}
	if err != nil {
		return err
	}

	p.report("REJOINED", "%s is a replica of %s", j.Server, j.Primary)
	return nil
}

// oneLine returns the text of an error for an event or a status.
func oneLine(err error) string {
	if loss, ok := errors.AsType[*LossError](err); ok {
		return "commits could be lost: " + strings.Join(loss.Risks, "; ")
	}
	return strings.ReplaceAll(err.Error(), "\n", "; ")
}
