package mariadb

import (
	"context"
	"database/sql"
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/net/flavor"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const (
	beatEvery = 500 * time.Millisecond
	// advanceHeartbeat changes nothing on a server that is not the primary, even if that server was made writable.
	advanceHeartbeat = "UPDATE drover.heartbeat SET ms=ms+? WHERE id=1 AND @@server_id=(SELECT server_id FROM drover.state)"
	// mayBeat is false while a commit would wait for a replica, because such a commit holds up the server's shutdown.
	mayBeat = `SELECT @@read_only IN ('0', 'OFF') AND (NOT @@rpl_semi_sync_master_enabled OR
		(SELECT variable_value > 0 FROM information_schema.global_status WHERE variable_name='Rpl_semi_sync_master_clients'))`
)

// beat advances the heartbeat while the local server is the primary, until ctx ends. A commit may block while it waits
// for a replica. beat sets no timeout for it, because each abandoned commit would keep a connection open on the server.
func (c *Cluster) beat(ctx context.Context) {
	db, err := session.OpenPool("unix", c.config.Socket, heartbeatAccount, c.secret.password(heartbeatAccount))
	if err != nil {
		return
	}
	defer db.Close()

	// The heartbeat's account can't log in while clients use up max_connections.
	spare, err := session.OpenPool("tcp", netip.AddrPortFrom(c.self.Address, uint16(c.config.AdminPort)).String(),
		adminAccount, c.secret.password(adminAccount))
	if err != nil {
		return
	}
	defer spare.Close()

	var h heart
	for last := time.Now(); sleep.For(ctx, beatEvery) == nil; {
		passed := min(time.Since(last), 2*beatEvery) // a pause must not look like lag
		last = time.Now()
		if sqlconn.IsError(h.beat(ctx, db, passed), sqlconn.CodeTooManyConnections) { // status reports the other errors
			_ = h.beat(ctx, spare, passed)
		}
	}
}

// A heart remembers the local server's version until the next error. Only a restart can change the version.
type heart struct{ version flavor.Version }

func (h *heart) beat(ctx context.Context, db *sql.DB, passed time.Duration) (err error) {
	defer func() {
		if err != nil {
			h.version = flavor.Version{}
		}
	}()

	if h.version.Flavor == "" {
		var version string
		if err := db.QueryRowContext(ctx, "SELECT @@version").Scan(&version); err != nil {
			return err
		}

		if h.version, err = session.ParseVersion(version); err != nil {
			return err
		}
	}

	var may bool
	if err := db.QueryRowContext(ctx, session.Spell(h.version, mayBeat)).Scan(&may); err != nil || !may {
		return err
	}

	advance := session.Spell(h.version, "SET autocommit=1; "+advanceHeartbeat+" AND @@read_only IN ('0', 'OFF')")
	_, err = db.ExecContext(ctx, advance, passed.Milliseconds())
	return err
}

// awaitHeartbeat reports whether the heartbeat on s advances within limit.
func (s *server) awaitHeartbeat(ctx context.Context, limit time.Duration) bool {
	before := s.Record.Heartbeat

	err := session.Poll(ctx, limit, func() (bool, error) {
		err := s.refresh(ctx)
		return s.Record.Heartbeat != before, err
	})
	return err == nil
}
