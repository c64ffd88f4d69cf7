package mariadb

import (
	"context"
	"errors"
	"time"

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
