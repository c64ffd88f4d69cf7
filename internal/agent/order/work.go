package order

import (
	"context"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup"
	"github.com/drover-lvs/drover/internal/agent/mariadb"
	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/text/progress"
)

// Preflight returns what a switchover or restore that Admit has allowed would do, or why it can't
// work. It changes none of the site's data.
func (m *Machine) Preflight(ctx context.Context, o wire.Order) (p wire.Plan, err error) {
	if o.Deletions != nil {
		return p, nil
	}

	if o.Switchover != nil || o.Failover != nil {
		c, err := mariadb.Open(*m.MariaDB, nil)
		if err != nil {
			return p, err
		}
		defer c.Close()

		if o.Failover != nil {
			c.Unused = m.Unused
			p.Failover, err = c.PreflightFailover(ctx, o.Failover.To)
		} else {
			p.Switchover, err = c.Preflight(ctx, o.Switchover.To)
		}

		return p, err
	}

	site, err := m.openSite(ctx)
	if err != nil {
		return p, err
	}
	defer site.Close()

	p.Restore, err = site.Preflight(ctx, restoreRequest(o.Restore))
	return p, err
}

// Do carries out a switchover or restore that Admit has allowed. It first repeats the checks of Preflight, because the
// caller may have skipped them, or run them an hour ago.
func (m *Machine) Do(ctx context.Context, o wire.Order, meter *progress.Meter) (wire.Result, error) {
	meter.Begin("checking", 0, "")
	if _, err := m.Preflight(ctx, o); err != nil {
		return wire.Result{}, err
	}

	if o.Deletions != nil {
		return wire.Result{}, m.Trees.EndPause(ctx, *o.Deletions, meter)
	}
	if o.Switchover != nil || o.Failover != nil {
		return m.move(context.WithoutCancel(ctx), o, meter) // half a move leaves no primary
	}

	return m.restore(ctx, o.Restore, meter)
}

func (m *Machine) move(ctx context.Context, o wire.Order, meter *progress.Meter) (wire.Result, error) {
	c, err := mariadb.Open(*m.MariaDB, meter)
	if err != nil {
		return wire.Result{}, err
	}
	defer c.Close()

	var move wire.Move
	if o.Failover != nil {
		c.Unused = m.Unused
		move, err = c.Failover(ctx, mariadb.Operator{To: o.Failover.To})
	} else {
		move, err = c.Switchover(ctx, o.Switchover.To, mariadb.DefaultCatchUpTimeout)
	}

	if err != nil {
		return wire.Result{}, err
	}

	return wire.Result{Moved: &move}, nil
}

func (m *Machine) restore(ctx context.Context, o *wire.Restore, meter *progress.Meter) (wire.Result, error) {
	site, err := m.openSite(ctx)
	if err != nil {
		return wire.Result{}, err
	}
	defer site.Close()

	site.Meter = meter

	restored, err := site.Restore(ctx, restoreRequest(o))
	if err != nil {
		return wire.Result{}, err
	}

	restored.Notes = shortList(restored.Notes)
	restored.Problems = shortList(restored.Problems)
	restored.Lacks = shortList(restored.Lacks)

	return wire.Result{Restored: &restored}, nil
}

// openSite opens the backup repository for a restore. It passes only the names and paths of the synced trees, which is
// all that a restore needs.
func (m *Machine) openSite(ctx context.Context) (*backup.Site, error) {
	site, err := backup.Open(ctx, *m.Backup, m.Backups.State)
	if err != nil {
		return nil, err
	}

	site.Trees = func() (trees []backup.SyncedTree) {
		for i := range m.Files.Trees {
			trees = append(trees, backup.SyncedTree{Name: m.Files.Trees[i].Name, Path: string(m.Files.Trees[i].Path)})
		}
		return trees
	}

	return site, nil
}

func restoreRequest(r *wire.Restore) backup.Request {
	return backup.Request{
		ID:       r.Backup,
		To:       r.Time.Truncate(time.Second),
		Database: r.Database,
		Table:    r.Table,
		Folder:   r.Folder,
		Beside:   !r.Over,
	}
}
