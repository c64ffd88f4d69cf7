package mariadb

import (
	"context"
	"fmt"

	"github.com/drover-lvs/drover/internal/agent/mariadb/decide"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
)

// Alone lets the primary commit without a replica, until one has come back and caught up. It
// returns the primary's name. force is the operator's promise that the servers which don't answer
// are down, and were not promoted.
func (c *Cluster) Alone(ctx context.Context, force bool) (string, error) {
	c.probeAll(ctx)
	if err := c.lockAll(ctx); err != nil {
		return "", err
	}

	p := c.servers.primary()
	if p == nil {
		return "", errNoWriter
	}

	if err := c.checkAlone(ctx, p, force); err != nil {
		return "", err
	}

	// Once the primary commits again, positions may no longer show which replicas have missed transactions.
	if err := c.servers.strandAhead(ctx, p); err != nil {
		return "", err
	}

	// Without the vote, a replica that is only cut off could take over. The operator has forced this step, so a failed
	// vote is only a warning.
	if _, _, automatic := p.Record.Term(); automatic && len(c.servers.silent()) > 0 {
		if err := c.voteAlone(ctx, p); err != nil {
			c.notify("The cluster has not agreed (%v). If a replica is only cut off, it may take over and lose commits.", err)
		}
	}

	before := p.Facts
	witnesses := c.servers.witnesses(p)

	// The mode Alone ends when a replica has caught up. With replicas that have yet to leave, it would end at once.
	mode := topology.Alone
	if len(witnesses) > 0 {
		mode = topology.AlonePlanned
	}

	if err := c.goAlone(ctx, p, mode); err != nil {
		undoAlone(ctx, p, before, witnesses)
		return "", err
	}

	return p.Name, nil
}

// checkAlone returns an error if another server may have replaced the primary p.
func (c *Cluster) checkAlone(ctx context.Context, p *server, force bool) error {
	if err := decide.Superseded(c.servers.states(), &p.State); err != nil {
		return fmt.Errorf("%s can't go on alone: %w; see drover mariadb status", p.Name, err)
	}

	silent := c.servers.silent()
	if len(silent) == 0 {
		return nil
	}

	// Force does not override this check, because the operator may not know of an automatic failover.
	if c.outdated(ctx, p) {
		return fmt.Errorf("%s can't go on alone: %s", p.Name, outdatedCure)
	}
	if force {
		return nil
	}

	if refusing := silent.refusing(); len(refusing) > 0 {
		return c.refusalError(refusing[0], refusing[0].Err)
	}
	return fmt.Errorf("can't reach %s: make sure that %s is down there and was not promoted, then add --force",
		silent, c.Flavor())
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

// goAlone makes the primary p writable without semi-sync, and records the mode. All usable servers must be locked.
func (c *Cluster) goAlone(ctx context.Context, p *server, mode topology.AloneMode) error {
	// The replicas must not count as witnesses until they have the new record.
	for _, s := range c.servers.usable().without(p) {
		if err := s.setWitness(ctx, false); err != nil {
			return err
		}
	}

	// Semi-sync goes off first, or the record's own commit would wait for a replica.
	if err := p.openAsPrimary(ctx, mode); err != nil {
		return err
	}

	return c.withSession(ctx, p, func(p *server) error { return p.markAlone(ctx, mode) })
}

// undoAlone returns the primary p to its state before goAlone has failed. It ignores errors: the agents restore
// semi-sync too, and the status shows what is left.
func undoAlone(ctx context.Context, p *server, before topology.Facts, witnesses servers) {
	ctx = context.WithoutCancel(ctx)

	if !before.Writable {
		_ = p.makeReadOnly(ctx)
		_ = p.Exec(ctx, "SET GLOBAL event_scheduler=OFF")
	}
	_ = p.Exec(ctx, p.Spell("SET GLOBAL rpl_semi_sync_master_enabled=?"), before.SemiSync)

	// The former witnesses must first receive what the primary has committed in the meantime.
	if err := p.refresh(ctx); err != nil {
		return
	}
	witnesses.inParallel(func(s *server) { _ = s.becomeWitness(ctx, p.Applied, connectLimit) })
}

// EndAlone makes the primary wait for a replica again, and returns its name.
func (c *Cluster) EndAlone(ctx context.Context) (string, error) {
	c.probeAll(ctx)
	if err := c.lockAll(ctx); err != nil {
		return "", err
	}

	p := c.servers.writer()
	if p == nil {
		return "", errNoWriter
	}

	// One witness is enough for commits to finish. The agents of the other replicas follow by themselves.
	for _, s := range c.servers.usable() {
		if !s.Follows(p.Address) || !s.Source.Running() {
			continue
		}
		if err := s.becomeWitness(ctx, p.Applied, connectLimit); err == nil {
			return p.Name, c.protect(ctx, p)
		}
	}

	return "", fmt.Errorf("%s has no replica that is up to date, so writes would wait: see drover mariadb status", p.Name)
}

// protectIfAlone makes the primary p wait for its new witness. It locks p, and closes the session to free the lock.
func (c *Cluster) protectIfAlone(ctx context.Context, p *server) error {
	if err := (servers{p}).lock(ctx, lockWait); err != nil {
		return err
	}

	// The primary's agent or a command may have had the lock first.
	stillAlone := p.Writable && p.ClaimsPrimary() && p.Record.Alone == topology.Alone
	if stillAlone {
		if err := c.protect(ctx, p); err != nil {
			return err
		}
	}

	p.Close()
	return nil
}
