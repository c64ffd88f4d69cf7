package mariadb

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/mariadb/clone"
	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
)

// Joined is the result of Rejoin.
type Joined struct {
	Server       string `json:"server"`
	Primary      string `json:"primary"`
	Cloned       bool   `json:"cloned"`
	Rescued      string `json:"rescued,omitempty"`      // the file with what only this server had
	Transactions int    `json:"transactions,omitempty"` // in that file; 0: it is a dump of all data

	saved    clone.Image // that dump
	replaced bool        // the old data is gone
}

// Rejoin makes the local server a replica of the primary. If it has transactions of its own, Rejoin
// saves them in a file and clones the primary. With clone, it saves all data and clones in any
// case.
func (c *Cluster) Rejoin(ctx context.Context, forceClone bool) (Joined, error) {
	done, err := c.config.lockRejoin(ctx, 0)
	if errors.Is(err, errBusy) {
		c.notify("%s is rejoining already. Waiting for that to end.", c.self.Name)
		done, err = c.config.lockRejoin(ctx, session.Forever)
	}
	if err != nil {
		return Joined{}, err
	}
	defer done()

	j, err := c.rejoin(ctx, forceClone)
	return j, c.undoAfter(ctx, err)
}

func (c *Cluster) rejoin(ctx context.Context, forceClone bool) (Joined, error) {
	c.probeAll(ctx)
	if err := c.lockSelf(ctx); err != nil {
		return Joined{}, err
	}

	if _, err := c.needWriter(ctx); err != nil {
		return Joined{}, err
	}

	if err := c.checkPort(ctx); err != nil {
		return Joined{}, fmt.Errorf("%w: run drover mariadb init", err)
	}

	s := c.self
	if !s.Usable() && !s.Cloning && !forceClone {
		return Joined{}, fmt.Errorf("%s is not set up: run drover mariadb init", s.Name)
	}

	return c.join(ctx, forceClone)
}

// needWriter returns the writable primary, with refreshed facts. It fails if there is none, or if the local server must
// not follow it.
func (c *Cluster) needWriter(ctx context.Context) (*server, error) {
	s := c.self
	p := c.servers.writer()
	if p == nil {
		for _, other := range c.servers {
			if session.IsRefusal(other.Err) {
				return nil, fmt.Errorf("%s refuses the login: %s", other.Name, c.refusalCure(other, other.Err))
			}
		}

		if silent := c.servers.silent(); len(silent) > 0 {
			return nil, fmt.Errorf("found no primary that takes writes; %s can't be reached on port %d (%s)",
				silent, c.config.AdminPort, session.Brief(silent[0].Err))
		}

		return nil, errNoWriter
	}

	if p == s {
		return nil, fmt.Errorf("%s is the primary, according to all servers that answer: see drover mariadb status", s.Name)
	}

	if slices.ContainsFunc(c.servers.silent(), func(source *server) bool { return s.Follows(source.Address) }) &&
		p.Record.Epoch <= s.Record.Epoch &&
		len(c.servers.witnesses(p)) == 0 &&
		p.SemiSync {
		return nil, fmt.Errorf("%s replicates from %s, which does not answer and may have replaced %s: see drover mariadb status",
			s.Name, s.Source.Host, p.Name)
	}

	if err := p.refresh(ctx); err != nil {
		return nil, err
	}

	if !p.Writable || !p.ClaimsPrimary() {
		return nil, errNoWriter
	}

	return p, nil
}

// join makes the local server a replica of the primary, and clones the primary first if that is needed or requested. It
// holds only the local server's advisory lock, so a long clone does not hold up a failover.
func (c *Cluster) join(ctx context.Context, forceClone bool) (Joined, error) {
	s := c.self
	if err := c.demoteSelf(ctx); err != nil {
		return Joined{}, err
	}

	p, err := c.needWriter(ctx)
	if err == nil && !forceClone {
		err = s.forgiveFor(ctx, p)
	}
	if err != nil {
		return Joined{}, err
	}

	lost, err := s.lostMemoryRows(ctx)
	if err != nil {
		return Joined{}, err
	}
	if lost && !forceClone {
		c.notify("%s has MEMORY tables and has stopped replicating, so it needs a clone.", s.Name)
	}

	j := Joined{Server: s.Name, Primary: p.Name, Cloned: forceClone || lost || s.Cloning}
	if j.Cloned { // before the dump, which takes long
		if _, err := c.checkClone(ctx, p); err != nil {
			return j, err
		}
		if err := c.openMemoryTables(ctx); err != nil {
			return j, err
		}
	}

	if !s.Cloning && (j.Cloned || s.divergedFrom(p)) {
		if err := c.rescue(ctx, p, &j); err != nil {
			return j, err
		}
	}

	if j.Cloned {
		if err := c.clone(ctx, p, &j); err != nil {
			return j, fmt.Errorf("clone %s: %w", p.Name, err)
		}
	}

	err = c.follow(ctx, p)
	if errors.Is(err, errNotApplying) && !j.Cloned && c.lockSelf(ctx) == nil {
		if lost, _ := s.lostMemoryRows(ctx); lost { // if that is unknown, err says what to do
			return c.join(ctx, false)
		}
	}
	if errors.Is(err, errNeedsClone) || errors.Is(err, errNotApplying) {
		err = fmt.Errorf("%w; drover mariadb rejoin --clone starts from a new copy", err)
	}
	if err == nil && j.Cloned {
		err = c.clearDifference(ctx, p)
	}

	return j, err
}

// demoteSelf makes the local server read-only. An old primary whose commits wait for a replica has
// to be killed for that.
func (c *Cluster) demoteSelf(ctx context.Context) error {
	s := c.self
	if !s.Writable && !s.SemiSync {
		return nil
	}

	if err := s.refresh(ctx); err != nil {
		return err
	}

	if !s.Waiting {
		err := s.makeReadOnly(ctx)
		if err == nil {
			s.dropClients(ctx)
			return s.refresh(ctx)
		}

		if !s.SemiSync || ctx.Err() != nil {
			return err
		}
	}

	if err := c.kill(ctx); err != nil {
		return err
	}

	return c.restart(ctx)
}

// follow makes the local server a semi-sync replica (witness) of p, and waits until it has caught up. It releases the
// local lock.
func (c *Cluster) follow(ctx context.Context, p *server) error {
	s := c.self
	if err := s.refresh(ctx); err != nil {
		return err
	}

	if !s.Follows(p.Address) || !s.Source.Running() || !s.Source.ByGTID || s.Source.Port != c.config.AdminPort {
		if err := c.repoint(ctx, s, p); err != nil {
			return err
		}
	}

	if err := c.makeSelfWitness(ctx, p, session.Forever); err != nil {
		return err
	}

	// Catching up can take long, and needs no lock.
	if err := s.unlock(ctx); err != nil {
		return err
	}

	if p.Record.Alone == topology.Alone {
		if err := (servers{p}).lock(ctx, lockWait); err != nil {
			return err
		}

		if p.Writable && p.ClaimsPrimary() && p.Record.Alone == topology.Alone {
			if err := c.protect(ctx, p); err != nil {
				return err
			}
		}

		p.Close()
	}

	return c.awaitApplied(ctx, s, p.Applied, session.Forever)
}

// repoint makes s replicate from p. That discards the relay log, which may hold acknowledged
// commits. So it turns semi-sync off: s must not count as a semi-sync replica until it has caught
// up.
func (c *Cluster) repoint(ctx context.Context, s, p *server) error {
	if err := s.stopReplica(ctx, "stop replication", "SET GLOBAL rpl_semi_sync_slave_enabled=0"); err != nil {
		return err
	}
	return c.replicateFrom(ctx, s, p)
}
