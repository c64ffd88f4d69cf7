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

// openAsPrimary makes s writable as the primary. It turns semi-sync on if mode says that commits
// wait for a replica (NotAlone), and off otherwise.
func (s *server) openAsPrimary(ctx context.Context, mode topology.AloneMode) error {
	statement := s.Spell("SET GLOBAL rpl_semi_sync_slave_enabled=0, GLOBAL rpl_semi_sync_master_enabled=?, GLOBAL read_only=0")
	if s.Writable {
		return s.Do(ctx, "allow writes", statement, mode == topology.NotAlone)
	}
	return s.allowWrites(ctx, statement, mode == topology.NotAlone)
}

// allowWrites runs a statement that turns read_only off, and starts the site's events. The scheduler starts in the same
// request: if Drover died in between, the agent would assume that the operator had turned the scheduler off.
func (s *server) allowWrites(ctx context.Context, statement string, args ...any) error {
	if s.adoptEvents(ctx) {
		statement += "; SET GLOBAL event_scheduler=ON"
	}
	return s.Do(ctx, "allow writes", statement, args...)
}

// makeReadOnly turns read_only on, which waits for the commits in progress. It fails with
// sqlconn.CodeLockWait if they don't end within 2 seconds.
func (s *server) makeReadOnly(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second+session.AnswerTimeout)
	defer cancel()
	return s.control(ctx, "stop writes", "SET lock_wait_timeout=2; SET GLOBAL read_only=1; SET lock_wait_timeout=30")
}

// clients is the SQL after FROM that selects the applications' connections from the process list.
const clients = `information_schema.processlist WHERE host LIKE '%:%' AND user NOT LIKE 'drover\_%' AND command NOT LIKE 'Binlog%'`

// dropClients kills the applications' sessions, whose open transactions would block replication.
// Call makeReadOnly first: killing a session that waits for a replica lets its commit through.
func (s *server) dropClients(ctx context.Context) {
	ids, _ := s.Column(ctx, "id", "SELECT id FROM "+clients) // TCP keepalive ends those that we miss
	for _, id := range ids {
		_ = s.Exec(ctx, "KILL CONNECTION "+id) // it may have left by itself
	}
}

// protect turns semi-sync on again on the primary s, so that commits wait for a replica. Only then
// does it note that in the replicated table drover.state, so a replica that sees the change also
// has every commit made without semi-sync.
func (c *Cluster) protect(ctx context.Context, s *server) error {
	if err := s.control(ctx, "turn semi-sync on", "SET GLOBAL rpl_semi_sync_master_enabled=1"); err != nil {
		return err
	}
	return c.withSession(ctx, s, func(s *server) error { return s.markAlone(ctx, topology.NotAlone) })
}

var errNoWriter = errors.New("no primary is taking writes: see drover mariadb status")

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
