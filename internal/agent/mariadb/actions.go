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

// act runs an action that v has shown to be due. The view may be out of date, so each action looks again.
func (p *pilot) act(ctx context.Context, a decide.Action, v *decide.View) error {
	c, err := p.open()
	if err != nil {
		return err
	}
	defer c.Close()

	switch a {
	case decide.FailOver:
		return p.failover(ctx, c, v)
	case decide.Rejoin:
		return p.rejoin(ctx, c, v)
	}

	// A silent server would delay the survey, and the arbiters' votes stand in for its answer.
	c.servers.inParallel(func(s *server) {
		if seen := v.Servers.At(s.Address.String()); seen.Err == nil {
			c.probe(ctx, s)
		}
	})

	locked := servers{c.self}.usable()
	if a == decide.GoAlone || a == decide.Reopen {
		locked = c.servers.usable()
	}

	if err := locked.lock(ctx, c.lockWait); err != nil {
		return err
	}

	switch s := c.self; {
	case s != c.servers.primary():
	case a == decide.BeginTerm:
		return c.beginTerm(ctx, s)
	case a == decide.AnnounceAlone && s.Record.Alone != topology.NotAlone:
		return c.announce(ctx, s, arbiter.Alone)
	case a == decide.GoAlone && s.Writable && s.LacksAcks() && s.Record.Heartbeat == v.Self.Record.Heartbeat,
		a == decide.Reopen && !s.Writable && s.Record.Alone != topology.NotAlone:
		if err := c.aloneByVote(ctx); err != nil {
			return err
		}
		p.report("ALONE", "%s has no replica, and commits alone with the cluster's consent", s.Name)
		return nil
	}

	return errNotNeeded
}

func (p *pilot) report(state, format, server string, args ...any) {
	p.emit(daemon.Event{
		State:   state,
		Subject: server,
		Level:   slog.LevelWarn,
		Message: fmt.Sprintf(format, append([]any{server}, args...)...),
	})
}

// aloneByVote lets the local primary commit without a replica, once the arbiters have agreed. All servers that answer
// must be locked.
func (c *Cluster) aloneByVote(ctx context.Context) error {
	p := c.self
	if err := decide.Superseded(c.servers.states(), &p.State); err != nil {
		return err
	}

	if err := c.voteAlone(ctx, p); err != nil {
		return err
	}

	if err := c.servers.strandAhead(ctx, p); err != nil {
		return err
	}

	return c.goAlone(ctx, p, topology.Alone)
}

// voteAlone returns nil once the arbiters have voted that the primary p may commit alone.
func (c *Cluster) voteAlone(ctx context.Context, p *server) error {
	if p.Record.Alone != topology.NotAlone {
		if err := c.announce(ctx, p, arbiter.Alone); err != nil {
			return err
		}
	}
	return c.requestVote(ctx, &p.Record, arbiter.Alone)
}

// failover replaces the primary while it holds the lease, and counts that against the limit.
func (p *pilot) failover(ctx context.Context, c *Cluster, v *decide.View) error {
	if err := p.lease.acquire(ctx); err != nil {
		return err
	}

	c.Unused = p.unused()
	c.automatic = true

	move, err := c.Failover(ctx, Operator{})
	p.lease.release(ctx, store.State{})
	if err != nil || !move.Changed {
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

	ctx, cancel := context.WithTimeout(ctx, voteTimeout)
	defer cancel()

	// This count holds whatever the machines' clocks say, and Drover 0.3.0 reads no other.
	period, err := p.lease.store.Grant(ctx, p.config.FailoverLimit.Period)
	if err == nil {
		period.Detach()
		key := fmt.Sprint(p.quorum.Prefix(), recentKey, v.Servers.Latest().Epoch)
		_, _ = p.lease.store.Commit(ctx, store.Txn{Put: map[string][]byte{key: []byte(move.To)}, Lease: period.ID()}) // the note counts it too
	}

	return nil
}

// rejoin makes the local server a replica, as the command does. It clones if the primary's logs
// don't reach back far enough.
func (p *pilot) rejoin(ctx context.Context, c *Cluster, v *decide.View) error {
	done, err := c.config.lockRejoin(ctx, 0)
	if err != nil {
		return err
	}
	defer done()

	c.probeAll(ctx)
	if w := c.servers.writer(); w == nil || !decide.MustRejoin(&c.self.State, &w.State) {
		return errNotNeeded
	}

	j, err := c.rejoin(ctx, false)
	if (errors.Is(err, errNeedsClone) || errors.Is(err, errNotApplying)) && !j.Cloned {
		j, err = c.rejoin(ctx, true)
	}

	if ctx.Err() == nil { // an agent that stops must not wait for that
		err = c.undoAfter(ctx, err)
	}
	if j.Rescued != "" {
		p.report("RESCUED", "%s has saved what only it had in %s", v.Self.Name, j.Rescued)
	}
	if err == nil {
		p.report("REJOINED", "%s is a replica of %s", j.Server, j.Primary)
	} else if j.Rescued != "" {
		return rescuedError{err}
	}

	return err
}

// oneLine returns the text of an error for an event or a status.
func oneLine(err error) string {
	if loss, ok := errors.AsType[*LossError](err); ok {
		return "commits could be lost: " + strings.Join(loss.Risks, "; ")
	}
	return strings.ReplaceAll(err.Error(), "\n", "; ")
}
