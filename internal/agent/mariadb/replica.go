package mariadb

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/net/gtid"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// connectLimit is how long a replica may take to log in to its primary.
const connectLimit = 15 * time.Second

var errNeedsClone = errors.New("the primary's binary logs do not continue where this server stopped")

// replicateFrom makes s replicate from primary. This discards its relay log.
func (c *Cluster) replicateFrom(ctx context.Context, s, primary *server) error {
	if err := c.receiveFrom(ctx, s, primary); err != nil {
		return err
	}
	return s.dialect.startApplier(ctx, s)
}

// receiveFrom is the first half of replicateFrom: s then receives from primary, but may not apply yet.
func (c *Cluster) receiveFrom(ctx context.Context, s, primary *server) error {
	if err := s.stopReplica(ctx, "stop replication", "SET GLOBAL rpl_semi_sync_master_enabled=0"); err != nil {
		return err
	}

	if err := s.refresh(ctx); err != nil {
		return err
	}

	_ = s.parkEvents(ctx) // its agent tries again, and reports it
	return s.dialect.changeSource(ctx, c, s, primary)
}

// stopReplica stops both threads of s, and then runs more statements as control does.
func (s *server) stopReplica(ctx context.Context, step, more string) error {
	if err := s.dialect.dropPartial(ctx, s); err != nil {
		return fmt.Errorf("%s: %s: %w", s.Name, step, err)
	}
	return s.control(ctx, step, "STOP SLAVE; "+more)
}

// dropPartial has nothing to do, because STOP SLAVE rolls such a transaction back.
func (mariaDB) dropPartial(context.Context, *server) error { return nil }

func (mariaDB) changeSource(ctx context.Context, c *Cluster, s, primary *server) error {
	if s.SlavePos.Behind(s.Applied) > 0 { // it was a primary
		if err := s.Do(ctx, "set its position", "SET GLOBAL gtid_slave_pos=?", s.Applied.String()); err != nil {
			return err
		}
	}

	return s.Do(ctx, "replicate from "+primary.Name,
		`CHANGE MASTER TO master_host=?, master_port=?, master_user=?, master_password=?,
		master_use_gtid=slave_pos, master_connect_retry=1, master_heartbeat_period=1, master_ssl_verify_server_cert=?; START SLAVE`,
		primary.Address.String(), c.config.AdminPort, replicaAccount, c.secret.password(replicaAccount),
		s.verifies(primary))
}

func (mariaDB) startApplier(context.Context, *server) error { return nil }

// halfAttached reports whether a promotion of p has ended between receiveFrom and startApplier on the MySQL replica s.
func (s *server) halfAttached(p *server) bool {
	isMySQL := s.UUID != ""
	lacksNewRecord := s.Follows(p.Address) && s.Record.Epoch < p.Record.Epoch
	onlyReceives := !s.Source.IOStopped() && !s.Source.Applying

	return isMySQL && lacksNewRecord && onlyReceives && !s.Broken()
}

// setWitness makes the replica s count as a witness, or ends that. Only becomeWitness checks that s has caught up.
func (s *server) setWitness(ctx context.Context, on bool) error {
	return s.Do(ctx, "switch semi-sync", s.dialect.witnessStatement(on))
}

func (mariaDB) witnessStatement(on bool) string {
	if on {
		return "SET GLOBAL rpl_semi_sync_slave_enabled=1"
	}
	return "SET GLOBAL rpl_semi_sync_slave_enabled=0"
}

// detach stops replication on s, turns its semi-sync off and removes its source.
func (s *server) detach(ctx context.Context) error {
	return s.stopReplica(ctx, "end replication", "SET GLOBAL rpl_semi_sync_slave_enabled=0; RESET SLAVE ALL")
}

// awaitReceived waits up to limit until s is connected to its source and has received position, applied or not.
func (s *server) awaitReceived(ctx context.Context, position gtid.List, limit time.Duration) error {
	lastConnected := time.Now()

	return session.Poll(ctx, limit, func() (bool, error) {
		if err := s.refresh(ctx); err != nil {
			return false, err
		}

		switch {
		case s.Source.Connected():
			lastConnected = time.Now()
			return s.Received().Behind(position) == 0, nil
		case s.Source.IOErrno == sqlconn.CodeBinlogGone:
			return false, fmt.Errorf("%s: %w", s.Name, errNeedsClone)
		case s.Source.IOStopped() || time.Since(lastConnected) > connectLimit:
			return false, fmt.Errorf("%s can't replicate from %s: %q", s.Name, s.Source.Host, s.Source.IOError)
		}

		return false, nil
	})
}

// becomeWitness waits up to limit until the replica s has received position, its primary's current
// GTID position. It then turns semi-sync on, so that s acknowledges the primary's commits.
func (s *server) becomeWitness(ctx context.Context, position gtid.List, limit time.Duration) error {
	if s.Stranded() {
		return fmt.Errorf("%s: %w", s.Name, errNeedsClone)
	}

	// A failover trusts that a witness has all it ever acknowledged, and the replica may have lost its relay log.
	if err := s.awaitReceived(ctx, position, limit); err != nil {
		return err
	}

	if s.Acking {
		if s.Witness {
			return nil
		}

		s.Witness = true
		return s.setWitness(ctx, true)
	}

	// Semi-sync takes effect when the IO thread starts. With the SQL thread stopped, that would discard the relay log.
	if !s.Source.Applying {
		return s.applyError()
	}

	restart := "STOP SLAVE IO_THREAD; " + s.dialect.witnessStatement(true) + "; START SLAVE IO_THREAD"
	if err := s.control(context.WithoutCancel(ctx), "turn semi-sync on", restart); err != nil {
		return err
	}

	return s.awaitReceived(ctx, position, limit)
}

var errNotApplying = errors.New("has stopped applying transactions")

func (s *server) applyError() error {
	return fmt.Errorf("%s %w: %q", s.Name, errNotApplying, s.Source.SQLError)
}

// awaitApplied waits up to limit until s has applied position, and reports the progress.
func (c *Cluster) awaitApplied(ctx context.Context, s *server, position gtid.List, limit time.Duration) error {
	total := int64(s.Applied.Behind(position))
	c.meter.Begin(s.Name+" is catching up", total, "transactions")

	return session.Poll(ctx, limit, func() (bool, error) {
		if err := s.refresh(ctx); err != nil {
			return false, err
		}

		left := int64(s.Applied.Behind(position))
		c.meter.Set(total-left, total)

		if left > 0 && !s.Source.Applying {
			return false, s.applyError()
		}

		return left == 0, nil
	})
}

// applyRelayLog makes the replica s, whose IO thread is stopped, apply its whole relay log, and waits until it has.
func (c *Cluster) applyRelayLog(ctx context.Context, s *server) error {
	position := s.Received()
	if !s.Source.Applying && s.Applied.Behind(position) > 0 {
		if err := s.dialect.resumeRelayLog(ctx, s); err != nil {
			return err
		}
	}

	return c.awaitApplied(ctx, s, position, session.Forever)
}

// resumeRelayLog goes by file and position. With GTIDs, START SLAVE would delete the relay log, the
// only copy of its commits.
func (mariaDB) resumeRelayLog(ctx context.Context, s *server) error {
	return s.Do(ctx, "apply its relay log",
		"CHANGE MASTER TO master_use_gtid=no, relay_log_file=?, relay_log_pos=?; START SLAVE SQL_THREAD",
		s.Source.RelayFile, s.Source.RelayPos)
}

// unmanagedReplica reports whether s is a replica that init has yet to take over. Drover's replicas use the admin port.
func (c *Cluster) unmanagedReplica(s *server) bool {
	return s.Source.Exists() && s.Source.Port != c.config.AdminPort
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
