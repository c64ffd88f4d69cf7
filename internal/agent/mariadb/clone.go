package mariadb

import (
	"context"
	"errors"
	"fmt"

	"github.com/drover-lvs/drover/internal/agent/mariadb/clone"
	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/net/gtid"
)

// clone replaces all data of the local server with a copy of the primary p. It changes no data before the whole copy is
// on the local disk, and the server stays marked as cloning until the copy is verified. After an error, the caller must
// call undoClone.
func (c *Cluster) clone(ctx context.Context, p *server, j *Joined) error {
	s := c.self

	upgrade, err := c.checkClone(ctx, p)
	if err != nil {
		return err
	}

	copied, err := c.cloner().NewCopy()
	if err != nil {
		return err
	}
	defer copied.Close()

	if err := c.stageClone(ctx, p, copied, j); err != nil {
		return fmt.Errorf("%w; the data of %s is unchanged", err, s.Name)
	}

	j.replaced = true
	if err := c.cloner().Install(ctx, copied, upgrade); err != nil {
		if !c.journal().Exists() {
			return fmt.Errorf("%w; fix that and run the command again", err)
		}
		return err
	}

	// The primary runs the events, and their rows replicate.
	if err := s.dialect.parkLoadedEvents(ctx, s); err != nil {
		return err
	}

	// Setting the history drops the cloning mark, and so completes the clone.
	if err := s.dialect.setHistory(ctx, s, p.History, copied.Position); err != nil {
		return err
	}

	c.journal().Remove()
	return nil
}

// stageClone takes the steps of a clone that change no data: it fetches the copy, and saves the old data for undoClone.
func (c *Cluster) stageClone(ctx context.Context, p *server, copied *clone.Copy, j *Joined) error {
	s := c.self

	var old *clone.OldData
	err := c.whileUnlocked(ctx, p, func() error {
		if err := c.cloner().Fetch(ctx, c.cloneServer(p), copied); err != nil {
			return err
		}

		// An unfinished clone has dropped the old data already, and its journal must stay.
		if !s.Cloning {
			old = c.cloner().SaveOld(ctx, j.fullDump())
		}
		return ctx.Err()
	})
	if err != nil {
		return err
	}

	if old != nil {
		if err := c.cloner().WriteJournal(ctx, old, c.localReplication()); err != nil {
			return err
		}
	}

	return s.dialect.prepareClone(ctx, c, copied.Position)
}

// fullDump returns the rescue file if it is a dump of all data, and otherwise nil.
func (j *Joined) fullDump() *clone.OldData {
	if j.Rescued == "" || j.Transactions > 0 {
		return nil
	}
	return &clone.OldData{Image: j.saved, File: j.Rescued}
}

// localReplication returns the state of replication that undoClone restores.
func (c *Cluster) localReplication() clone.Replication {
	s := c.self

	// Until init has taken a replica over, the replica's own binary log does not show its position.
	r := clone.Replication{History: s.History, Resumable: !c.unmanagedReplica(s)}
	if s.Source.Running() {
		r.SourceID = s.Source.ID
	}
	return r
}

func (mariaDB) prepareClone(context.Context, *Cluster, gtid.List) error { return nil }

func (mariaDB) parkLoadedEvents(ctx context.Context, s *server) error {
	return s.Do(ctx, "disable the events", "UPDATE mysql.event SET status='SLAVESIDE_DISABLED' WHERE status='ENABLED'")
}

// whileUnlocked runs a long job without the local server's advisory lock, so that the job does not block a
// failover. The server keeps replicating, and is locked again afterwards. If whileUnlocked succeeds, p is
// still the primary, and the local server can stop acknowledging without stopping writes that worked before.
func (c *Cluster) whileUnlocked(ctx context.Context, p *server, job func() error) error {
	s := c.self
	epoch := p.Record.Epoch
	rescued := s.extraGTIDs(s.sharedHistory(p))

	// Writes that are waiting for a replica may hold table locks, which would block the job.
	writesWait := c.lastReplica(p) && !c.soleWitness(p)
	if writesWait {
		if err := c.commitAloneMeanwhile(ctx, p); err != nil {
			return err
		}
	}

	if err := s.unlock(ctx); err != nil {
		return err
	}
	if err := job(); err != nil {
		return err
	}

	c.probeAll(ctx)
	if err := c.lockSelf(ctx); err != nil {
		return err
	}
	if err := c.checkUnchanged(ctx, p, epoch, rescued); err != nil {
		return err
	}

	if !c.lastReplica(p) {
		return nil
	}

	// The local server can't acknowledge while it loads. This step gives the lock up once more, so the check repeats.
	if err := c.commitAloneMeanwhile(ctx, p); err != nil {
		return err
	}
	return c.checkUnchanged(ctx, p, epoch, rescued)
}

// checkUnchanged returns an error if p is no longer the primary of the epoch, or if the local server has transactions
// of its own that were not rescued.
func (c *Cluster) checkUnchanged(ctx context.Context, p *server, epoch uint64, rescued gtid.List) error {
	writer, err := c.needWriter(ctx)
	if err != nil {
		return err
	}
	if writer != p || p.Record.Epoch != epoch {
		return errors.New("the primary has moved during the copy")
	}

	s := c.self
	own := s.extraGTIDs(s.sharedHistory(p))
	if len(rescued.Lacks(own)) > 0 {
		return fmt.Errorf("somebody has written on %s during the copy", s.Name)
	}

	return nil
}

// forgetHistory ends replication on s, marks its data as incomplete, and empties its binary log.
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

	return s.writeLocal(ctx, "reset the binary log",
		s.Spell("CREATE DATABASE IF NOT EXISTS "+session.CloningMark+"; SET GLOBAL rpl_semi_sync_master_enabled=0; RESET MASTER"))
}

func (mariaDB) setHistory(ctx context.Context, s *server, history, position gtid.List) error {
	return s.Do(ctx, "set its position",
		"RESET MASTER; SET GLOBAL gtid_binlog_state=?; SET GLOBAL gtid_slave_pos=?; DROP DATABASE "+session.CloningMark,
		history.UpTo(position).String(), position.String())
}

// checkClone returns an error if copying the primary p to the local server would fail, or would
// block p's commits because no other replica acknowledges them. The result upgrade reports whether
// the copy needs mariadb-upgrade.
func (c *Cluster) checkClone(ctx context.Context, p *server) (upgrade bool, err error) {
	s := c.self

	upgrade, err = c.cloner().Check(ctx, c.cloneServer(p))
	if err != nil {
		return false, err
	}

	// On a member of the cluster, the primary has decided what becomes of prepared XA transactions.
	if !s.Usable() && !s.Cloning {
		if err := c.cloneServer(s).CheckXA(ctx); err != nil {
			return false, err
		}
	}

	// The primary has to commit alone during the load, and may do so only if all servers answer.
	if silent := c.servers.silent(); len(silent) > 0 && c.soleWitness(p) {
		return false, errSoleWitness(s, fmt.Errorf("%s can't be reached", silent))
	}

	return upgrade, nil
}
