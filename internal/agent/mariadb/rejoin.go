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

// Rejoin makes the local server a replica of the primary. If the server has transactions of its own, Rejoin saves them
// in a file and clones the primary. With forceClone, it saves all data and clones in any case.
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

// rejoin is Rejoin for a caller that holds lockRejoin, and that undoes a failed clone itself.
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
		return nil, c.noWriterError()
	}
	if p == s {
		return nil, fmt.Errorf("%s is the primary, according to all servers that answer: see drover mariadb status", s.Name)
	}

	// A replaced primary is still writable, and only the lack of acknowledgements fences it. A new replica would lift
	// that fence.
	followsSilent := slices.ContainsFunc(c.servers.silent(), func(peer *server) bool { return s.Follows(peer.Address) })
	fenced := p.SemiSync && len(c.servers.witnesses(p)) == 0
	if followsSilent && fenced && p.Record.Epoch <= s.Record.Epoch {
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

// noWriterError returns the most likely reason why no writable primary was found.
func (c *Cluster) noWriterError() error {
	if refusing := c.servers.refusing(); len(refusing) > 0 {
		s := refusing[0]
		return fmt.Errorf("%s refuses the login: %s", s.Name, c.refusalCure(s, s.Err))
	}

	if silent := c.servers.silent(); len(silent) > 0 {
		return fmt.Errorf("found no primary that takes writes; %s can't be reached on port %d (%s)",
			silent, c.config.AdminPort, session.Brief(silent[0].Err))
	}

	return errNoWriter
}

// join makes the local server a replica of the primary, and clones the primary first if that is needed or requested. It
// holds only the local server's advisory lock, so a long clone does not hold up a failover.
func (c *Cluster) join(ctx context.Context, forceClone bool) (Joined, error) {
	s := c.self

	// The local history must stand still before it is compared with the primary's.
	if err := c.demoteSelf(ctx); err != nil {
		return Joined{}, err
	}

	p, err := c.needWriter(ctx)
	if err != nil {
		return Joined{}, err
	}

	// A stray FLUSH or ANALYZE is no reason for a clone.
	if !forceClone {
		if err := s.forgiveFor(ctx, p); err != nil {
			return Joined{}, err
		}
	}

	lostRows, err := s.lostMemoryRows(ctx)
	if err != nil {
		return Joined{}, err
	}
	if lostRows && !forceClone {
		c.notify("%s has MEMORY tables and has stopped replicating, so it needs a clone.", s.Name)
	}

	j := Joined{Server: s.Name, Primary: p.Name, Cloned: forceClone || lostRows || s.Cloning}
	if err := c.reconcileData(ctx, p, &j); err != nil {
		return j, err
	}

	err = c.follow(ctx, p)
	switch {
	case !j.Cloned && c.failedOnMemoryRows(ctx, err):
		// The loss shows only once replication has failed. The second attempt sees the failure, and clones.
		return c.join(ctx, false)
	case cloneWouldHelp(err):
		return j, fmt.Errorf("%w; drover mariadb rejoin --clone starts from a new copy", err)
	case err != nil:
		return j, err
	case j.Cloned:
		return j, c.clearDifference(ctx, p)
	}

	return j, nil
}

// reconcileData makes the local server's data fit to replicate from p. It clones if j.Cloned is set, or if the server
// has transactions of its own.
func (c *Cluster) reconcileData(ctx context.Context, p *server, j *Joined) error {
	s := c.self

	// A clone that can't work is refused before the rescue's dump, which takes long.
	if j.Cloned {
		if _, err := c.checkClone(ctx, p); err != nil {
			return err
		}
		if err := c.openMemoryTables(ctx); err != nil {
			return err
		}
	}

	// An unfinished clone has nothing to save. A rescue that saves anything sets j.Cloned.
	wouldLoseData := j.Cloned || s.divergedFrom(p)
	if wouldLoseData && !s.Cloning {
		if err := c.rescue(ctx, p, j); err != nil {
			return err
		}
	}

	if j.Cloned {
		if err := c.clone(ctx, p, j); err != nil {
			return fmt.Errorf("clone %s: %w", p.Name, err)
		}
	}

	return nil
}

// cloneWouldHelp reports whether err means that replication can't continue from the local server's data.
func cloneWouldHelp(err error) bool {
	return errors.Is(err, errNeedsClone) || errors.Is(err, errNotApplying)
}

// demoteSelf makes the local server read-only, if need be by killing and restarting it.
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

		// With semi-sync, a commit may have begun to wait in the meantime. Nothing else justifies a kill.
		if !s.SemiSync || ctx.Err() != nil {
			return err
		}
	}

	// read_only hangs behind a commit that waits for a replica, and KILL would complete that commit.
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

	// A replica that works keeps its relay log.
	configured := s.Follows(p.Address) && s.Source.ByGTID && s.Source.Port == c.config.AdminPort
	if !configured || !s.Source.Running() {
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
		if err := c.protectIfAlone(ctx, p); err != nil {
			return err
		}
	}

	return c.awaitApplied(ctx, s, p.Applied, session.Forever)
}
