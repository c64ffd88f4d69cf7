package backup

import (
	"context"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup/binlog"
	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/agent/backup/schedule"
	"github.com/drover-lvs/drover/internal/agent/wire"
)

// Status summarizes a repository. It is the same on every machine.
type Status = wire.BackupStatus

// A Job is a backup or a verify.
type Job = wire.BackupJob

// Incomplete says what a backup lacks.
type Incomplete = wire.IncompleteBackup

// Status reads the repository and returns its summary.
func (s *Site) Status(ctx context.Context) (Status, error) {
	c, err := s.Catalog(ctx)
	if err != nil {
		return Status{}, err
	}
	return s.status(ctx, c)
}

func whole(b *catalog.Backup) bool { return b.Valid() && !b.Partial }

func (s *Site) status(ctx context.Context, c *catalog.Catalog) (Status, error) {
	st := Status{
		Repository: s.Repository.String(),
		Backups:    len(c.Backups),
		Recent:     recent(c),
		Next:       s.next(c, s.Now(), (*catalog.Backup).Valid),
	}

	if b := c.Newest((*catalog.Backup).Valid); b != nil && b.Partial {
		st.Incomplete = &Incomplete{ID: b.ID, Time: b.Time}
		st.Incomplete.Lacks.AddSome(b.Missing().Lines())
	}

	for _, b := range c.Backups {
		st.Bytes += b.Size()
		if !b.Valid() {
			st.Broken++
		}
		if whole(b) {
			st.Last = &Job{ID: b.ID, Kind: b.Kind, Time: b.Time, Seconds: b.Seconds}
		}
		if whole(b) && !b.Check.Proven.IsZero() {
			st.Proven = &Job{ID: b.ID, Kind: b.Kind, Time: b.Check.Proven, Seconds: b.Check.Seconds}
		}
	}

	index, _, err := binlog.Load(ctx, s.repo)
	if err != nil {
		return st, err
	}

	st.From, st.Until = reach(c, index)
	st.Servers, err = s.servers(ctx)
	return st, err
}

// reach returns the newest unbroken time range to which the database can be restored, or zero times.
func reach(c *catalog.Catalog, index binlog.Index) (from, until time.Time) {
	for _, b := range slices.Backward(c.Backups) {
		if !b.Valid() || b.Database == nil {
			continue
		}

		paths := index.Paths(b.Database.Position)
		if len(paths) == 0 || paths[0].Until().Before(from) {
			break
		}

		from = b.Time.Truncate(time.Second)
		if until.IsZero() {
			until = lastSecond(paths[0])
		}
	}

	if until.Before(from) {
		return time.Time{}, time.Time{}
	}

	return from, until
}

// next returns the next scheduled backup, or nil. If that is due already, its time is the current
// time (now). The schedule counts from the newest existing backups for which the callback fits
// returns true. A full backup also counts as a differential one, and both count as an incremental
// one.
func (c *Config) next(have *catalog.Catalog, now time.Time, fits func(*catalog.Backup) bool) (next *Job) {
	for i, when := range []schedule.When{c.Full, c.Differential, c.Incremental} {
		countsAsKind := func(b *catalog.Backup) bool { return fits(b) && slices.Contains(catalog.Kinds[:i+1], b.Kind) }
		at := nextAfter(when, have.Newest(countsAsKind), now)

		// Two servers with very different clocks find each other's backups outdated. They would take turns without a
		// pause, and soon expire all older backups. So a server's own backup satisfies its schedule too.
		own := have.Newest(func(b *catalog.Backup) bool { return b.Server == c.Name && countsAsKind(b) })
		if afterOwn := nextAfter(when, own, now); afterOwn.After(at) {
			at = afterOwn
		}

		if !at.IsZero() && (next == nil || at.Before(next.Time)) {
			next = &Job{Kind: catalog.Kinds[i], Time: at}
		}
	}

	return next
}

// nextAfter returns when a schedule calls for the backup that follows last, which may be nil. The zero time is never.
func nextAfter(when schedule.When, last *catalog.Backup, now time.Time) time.Time {
	var started time.Time
	if last != nil {
		started = last.Started.In(now.Location())
	}

	if when.Due(started, now) {
		return now
	}
	return when.Next(started)
}

// overdue reports whether the next scheduled backup is late, given the last backup. The grace period is twice the last
// backup's duration, plus three hours in case a full backup follows a small one.
func (c *Config) overdue(last *Job, now time.Time) bool {
	return last != nil && slices.ContainsFunc([]schedule.When{c.Full, c.Differential, c.Incremental}, func(when schedule.When) bool {
		due := when.Next(last.Time.In(now.Location()))
		return !due.IsZero() && now.Sub(due) > 3*time.Hour+2*time.Duration(last.Seconds)*time.Second
	})
}
