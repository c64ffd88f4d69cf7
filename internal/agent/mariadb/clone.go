package mariadb

import (
	"context"
	"errors"
	"fmt"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/net/gtid"
)

// clone replaces all data of the local server with a copy of p's. It changes no data before the whole copy is on the local disk,
// and leaves cloningMark in place until it has compared the copy. After an error, the caller must call undoClone.
func (c *Cluster) clone(ctx context.Context, p *server, j *Joined) error {
	s := c.self
	upgrade, err := c.checkClone(ctx, p)
	if err != nil {
		return err
	}
	sql, err := newSpool(c.config.RescueFolder)
	if err != nil {
		return err
	}
	defer sql.close()
	var copied image
	var old *journal
	err = c.beside(ctx, p, func() (err error) {
		if copied, err = c.copyPrimary(ctx, p, sql); err != nil {
			return err
		}
		old = c.keepOld(ctx, j)
		return ctx.Err()
	})
	if err == nil && old != nil {
		err = c.writeJournal(ctx, old)
	}
	if err == nil {
		err = s.dialect.prepareClone(ctx, c, copied.position)
	}
	if err != nil {
		return fmt.Errorf("%w; the data of %s is unchanged", err, s.Name)
	}
	j.replaced = true
	if err = c.replaceData(ctx, sql.copyTo); err == nil && upgrade {
		err = c.runClient(ctx, s, nil, nil, "mariadb-upgrade", "--force", "--upgrade-system-tables", "--skip-write-binlog")
	}
	if err == nil {
		err = c.checkCopy(ctx, &copied.manifest)
	}
	if err != nil && !c.hasJournal() {
		return fmt.Errorf("%w; fix that and run the command again", err)
	}
	if err != nil {
		return err
	}
	// The primary runs the events, and their rows replicate.
	if err := s.dialect.parkLoadedEvents(ctx, s); err != nil {
		return err
	}
	if err := s.dialect.setHistory(ctx, s, p.history, copied.position); err != nil {
		return err
	}
	c.removeJournal()
	return nil
}

func (mariaDB) prepareClone(context.Context, *Cluster, gtid.List) error { return nil }

func (mariaDB) parkLoadedEvents(ctx context.Context, s *server) error {
	return s.Do(ctx, "disable the events", "UPDATE mysql.event SET status='SLAVESIDE_DISABLED' WHERE status='ENABLED'")
}

// beside runs a long job without holding the local server's advisory lock, so that the job does not block a failover. The
// server keeps replicating, and beside locks it again afterwards. If beside succeeds, p is still the primary, and its
// commits don't wait for the local server's acknowledgement.
func (c *Cluster) beside(ctx context.Context, p *server, job func() error) error {
	s, epoch := c.self, p.record.epoch
	saved := s.own(s.shared(p))
	unchanged := func() error {
		now, err := c.needWriter(ctx)
		switch {
		case err != nil:
			return err
		case now != p || p.record.epoch != epoch:
			return errors.New("the primary has moved during the copy")
		case len(saved.Lacks(s.own(s.shared(p)))) > 0:
			return fmt.Errorf("somebody has written on %s during the copy", s.Name)
		}
		return nil
	}
	if c.lastReplica(p) && !c.soleWitness(p) { // writes are waiting already, and may hold table locks
		if err := c.keepWriting(ctx, p); err != nil {
			return err
		}
	}
	if err := s.unlock(ctx); err != nil {
		return err
	}
	if err := job(); err != nil {
		return err
	}
	c.survey(ctx)
	if err := c.lockSelf(ctx); err != nil {
		return err
	}
	if err := unchanged(); err != nil || !c.lastReplica(p) {
		return err
	}
	if err := c.keepWriting(ctx, p); err != nil {
		return err
	}
	return unchanged()
}

func (s *server) forgetHistory(ctx context.Context) error {
	if err := s.detach(ctx); err != nil {
		return err
	}
	// RESET MASTER fails while a client, such as a backup, reads the log.
	readers, err := s.Column(ctx, "id", "SELECT id FROM information_schema.processlist WHERE command LIKE 'Binlog%'")
	if err != nil {
		return err
	}
	for _, id := range readers {
		_ = s.Exec(ctx, "KILL CONNECTION "+id) // it may have left by itself
	}
	return s.write(ctx, "reset the binary log", s.Spell("CREATE DATABASE IF NOT EXISTS "+session.CloningMark+"; SET GLOBAL rpl_semi_sync_master_enabled=0; RESET MASTER"))
}

func (mariaDB) setHistory(ctx context.Context, s *server, history, position gtid.List) error {
	return s.Do(ctx, "set its position", "RESET MASTER; SET GLOBAL gtid_binlog_state=?; SET GLOBAL gtid_slave_pos=?; DROP DATABASE "+session.CloningMark,
		history.UpTo(position).String(), position.String())
}
