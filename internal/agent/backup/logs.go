package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/agent/backup/binlog"
	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/agent/backup/mariadb"
	"github.com/drover-lvs/drover/internal/sys/sleep"
	"github.com/drover-lvs/drover/internal/text/progress"
)

func (s *Site) newShipper() *binlog.Shipper {
	return &binlog.Shipper{Memory: filepath.Join(s.state, "server.json"), Backups: func(ctx context.Context) ([]binlog.Position, error) {
		c, err := s.Catalog(ctx)
		if err != nil {
			return nil, err
		}
		return catalog.Positions(c.Backups), nil
	}}
}

// ship copies the new part of this machine's binary logs to the repository.
func (s *Site) ship(ctx context.Context, shipper *binlog.Shipper) error {
	if s.MariaDB == nil || s.MariaDB.LogsEvery == 0 {
		return nil
	}

	lock, err := s.lock(ctx, shipping)
	if err != nil {
		return err
	}
	defer lock.Close()

	c, err := s.account().ConnectToRead(ctx)
	if errors.Is(err, mariadb.ErrDown) {
		return cmp.Or(shipper.ShipStopped(ctx, s.repo), err)
	}
	if err != nil {
		return err
	}
	defer c.Close()

	s.Meter.Begin("copying binary logs", 0, "")
	return shipper.Ship(ctx, s.repo, c)
}

// mend copies this machine's new binary logs to the repository. It also replaces the stored copy of
// the log whose Log.Key is key, if that copy is damaged and this machine still has the log.
func (s *Site) mend(ctx context.Context, key string) error {
	shipper := s.newShipper()
	shipper.Mend = key
	return s.ship(ctx, shipper)
}

// fetchLogs downloads the binary logs to replay. It tries each sequence of logs that findLogs found, until a download
// succeeds.
func (r *restore) fetchLogs(ctx context.Context) (replay binlog.Replay, err error) {
	for _, p := range r.logs {
		if err != nil {
			r.result.Notes.Add("using the replica's binary logs, because %v", err)
		}

		fetch := func() {
			replay, err = p.Fetch(ctx, r.repo, r.work, r.Database, r.To, r.step("fetching binary logs", progress.Bytes)(p.Size()))
		}
		fetch()

		if damage, is := errors.AsType[*archive.DamageError](err); is {
			_ = r.mend(ctx, binlog.KeyOf(damage.Name)) // the second try shows whether it worked
			fetch()
			if err == nil {
				r.result.Notes.Add("%v; it was copied again from this machine", damage)
			}
		}

		if err == nil {
			break
		}
	}

	return replay, err
}

// findLogs finds the binary logs from the backup to the requested time. It first copies this machine's logs to the
// repository, and waits if another server is about to copy the missing logs.
func (r *restore) findLogs(ctx context.Context) error {
	db := r.chain.last().Database
	need := r.To.Add(time.Second)
	if err := sleep.For(ctx, min(time.Until(need), time.Second)); err != nil { // until the wanted second is over
		return err
	}

	shipped := r.shipOwn(ctx, db)
	if shipped != nil {
		r.result.Notes.Add("this machine's newest binary logs were not copied: %v", shipped)
	}

	for {
		index, damaged, err := binlog.Load(ctx, r.repo)
		if err != nil {
			return err
		}

		paths := index.Paths(db.Position)
		if len(paths) == 0 {
			return errors.Join(append(damaged, shipped, fmt.Errorf("no binary logs follow %s: give its ID, without --to, to restore it as it is", r.chain.last().ID))...)
		}

		until := paths[0].Until()
		if r.End && !paths[0].Broken() && !index.Beyond(db.Position, until) && r.nearEnd(until, index.Furthest()) {
			r.logs = paths[:1]
			r.asOf = until
			return nil
		}

		if !r.End && !until.Before(need) {
			r.logs = slices.DeleteFunc(paths, func(p binlog.Path) bool { return p.Until().Before(need) })
			if r.logs[0].Own() {
				slices.Reverse(r.logs) // the primary knows best what it has committed
			}
			return nil
		}

		if r.End ||
			r.MariaDB == nil ||
			time.Since(until).Abs() > 3*r.MariaDB.LogsEvery ||
			index.Beyond(db.Position, until) {
			gap := fmt.Errorf("the binary logs after %s end or have a gap: the latest time for --to is %q",
				r.chain.last().ID, clock(lastSecond(paths[0])))
			return errors.Join(slices.Concat([]error{gap, shipped}, damaged)...)
		}

		r.Meter.Begin("waiting for the newest binary logs", 0, "")
		if err := sleep.For(ctx, r.MariaDB.LogsEvery/10); err != nil {
			return err
		}
	}
}

// nearEnd reports whether the binary logs to replay end close enough to the newest stored log to
// count as complete. until is when they end, and furthest is the latest time that any server's logs
// reach. A large difference means lost changes: after a failover, the new primary's logs may not
// connect to the backup. A small one at most adds a note for the user, because servers copy their
// logs at different moments, and a replica takes up to a minute to notice a dead primary.
func (r *restore) nearEnd(until, furthest time.Time) bool {
	every := 10 * time.Second
	if r.MariaDB != nil {
		every = max(every, r.MariaDB.LogsEvery)
	}

	switch more := furthest.Sub(until); {
	case more > time.Minute+2*every:
		return false
	case more > every+2*time.Second:
		r.result.Notes.Add("other binary logs go on until %s, but don't follow this backup: the restore lacks their changes",
			clock(furthest))
	}

	return true
}

// lastSecond returns the last whole second that the logs of p cover.
func lastSecond(p binlog.Path) time.Time { return p.Until().Truncate(time.Second).Add(-time.Second) }

// shipOwn copies this machine's binary logs to the repository if they continue the backup. The logs of a newly
// installed server don't.
func (r *restore) shipOwn(ctx context.Context, db *catalog.Database) error {
	if r.MariaDB == nil {
		return nil
	}

	info, err := r.serverInfo(ctx)
	if err == nil && info.Timeline != db.Timeline && info.ServerID != db.Position.Primary {
		return nil
	}

	if err := r.ship(ctx, r.newShipper()); !errors.Is(err, mariadb.ErrDown) {
		return err
	}

	return nil
}
