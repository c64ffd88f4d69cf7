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

	if err := decide.Superseded(c.servers.states(), &p.State); err != nil {
		return "", fmt.Errorf("%s can't go on alone: %w; see drover mariadb status", p.Name, err)
	}

	if len(c.servers.silent()) > 0 && c.outdated(ctx, p) { // the operator may not know of an automatic failover
		return "", fmt.Errorf("%s can't go on alone: %s", p.Name, outdatedCure)
	}

	if l := c.servers.refusing(); len(l) > 0 && !force {
		return "", c.refusalError(l[0], l[0].Err)
	}

	if silent := c.servers.silent(); len(silent) > 0 && !force {
		return "", fmt.Errorf("can't reach %s: make sure that %s is down there and was not promoted, then add --force",
			silent, c.Flavor())
	}

	if err := c.servers.strandAhead(ctx, p); err != nil {
		return "", err
	}

	if _, _, auto := p.Record.Term(); auto && len(c.servers.silent()) > 0 { // or a replica that is only cut off could take over
		if err := c.voteAlone(ctx, p); err != nil {
			c.notify("The cluster has not agreed (%v). If a replica is only cut off, it may take over and lose commits.", err)
		}
	}

	before := p.Facts
	witnesses := c.servers.witnesses(p)
	if err := c.goAlone(ctx, p, len(witnesses) > 0); err != nil {
		undoAlone(ctx, p, before, witnesses)
		return "", err
	}

	return p.Name, nil
}

func (c *Cluster) goAlone(ctx context.Context, p *server, planned bool) error {
	mode := topology.Alone
	if planned {
		mode = topology.AlonePlanned
	}

	for _, s := range c.servers.usable().without(p) { // they must not count as witnesses until they have the new record
		if err := s.setWitness(ctx, false); err != nil {
			return err
		}
	}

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

	for _, s := range c.servers.usable() {
		if s.Follows(p.Address) && s.Source.Running() && s.becomeWitness(ctx, p.Applied, connectLimit) == nil {
			return p.Name, c.protect(ctx, p)
		}
	}

	return "", fmt.Errorf("%s has no replica that is up to date, so writes would wait: see drover mariadb status", p.Name)
}
