package backup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/agent/backup/binlog"
	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/agent/backup/mariadb"
	"github.com/drover-lvs/drover/internal/sys/sleep"
	"github.com/drover-lvs/drover/internal/text/progress"
)

// fetchLogs downloads the binary logs to replay. It tries each sequence of logs that findLogs found, until a download
// succeeds.
func (r *restore) fetchLogs(ctx context.Context) (replay binlog.Replay, err error) {
	for _, p := range r.logs {
		if err != nil {
			r.result.Notes.Add("using the replica's binary logs, because %v", err)
		}

		replay, err = r.fetchPath(ctx, p)
		if err == nil {
			break
		}
	}

	return replay, err
}

// fetchPath downloads one sequence of binary logs. If a stored log is damaged, fetchPath copies the log again from this
// machine, and tries once more.
func (r *restore) fetchPath(ctx context.Context, p binlog.Path) (binlog.Replay, error) {
	fetch := func() (binlog.Replay, error) {
		count := r.step("fetching binary logs", progress.Bytes)(p.Size())
		return p.Fetch(ctx, r.repo, r.work, r.Database, r.To, count)
	}

	replay, err := fetch()
	damage, damaged := errors.AsType[*archive.DamageError](err)
	if !damaged {
		return replay, err
	}

	// The second download shows whether the repair has worked.
	_ = r.repairLog(ctx, binlog.KeyOf(damage.Name))

	replay, err = fetch()
	if err != nil {
		return replay, err
	}

	r.result.Notes.Add("%v; it was copied again from this machine", damage)
	return replay, nil
}

// findLogs finds the binary logs from the backup to the requested time. It first copies this machine's logs to the
// repository, and waits if another server is about to copy the missing logs.
func (r *restore) findLogs(ctx context.Context) error {
	b := r.chain.last()
	from := b.Database.Position

	// The restore includes all of the second r.To, so that second must be over before the logs are copied.
	needed := r.To.Add(time.Second)
	if err := sleep.For(ctx, min(time.Until(needed), time.Second)); err != nil {
		return err
	}

	shipErr := r.shipOwn(ctx, b.Database)
	if shipErr != nil {
		r.result.Notes.Add("this machine's newest binary logs were not copied: %v", shipErr)
	}

	for {
		index, damaged, err := binlog.Load(ctx, r.repo)
		if err != nil {
			return err
		}

		paths := index.Paths(from)
		if len(paths) == 0 {
			noLogs := fmt.Errorf("no binary logs follow %s: give its ID, without --to, to restore it as it is", b.ID)
			return errors.Join(append(damaged, shipErr, noLogs)...)
		}

		longest := paths[0]
		until := longest.Until()
		resumesAfterGap := index.Beyond(from, until)
		gapless := !longest.Broken() && !resumesAfterGap

		if r.End && gapless && r.nearEnd(until, index.Furthest()) {
			r.logs = paths[:1]
			r.asOf = until
			return nil
		}

		if !r.End && !until.Before(needed) {
			r.logs = slices.DeleteFunc(paths, func(p binlog.Path) bool { return p.Until().Before(needed) })
			if r.logs[0].Own() {
				// Prefer the primary's logs, because the primary knows best what it has committed.
				slices.Reverse(r.logs)
			}
			return nil
		}

		// Waiting helps only while a server is still adding to these logs.
		stillGrowing := r.MariaDB != nil && time.Since(until).Abs() <= 3*r.MariaDB.LogsEvery
		if r.End || !stillGrowing || resumesAfterGap {
			gap := fmt.Errorf("the binary logs after %s end or have a gap: the latest time for --to is %q",
				b.ID, clock(lastSecond(longest)))
			return errors.Join(slices.Concat([]error{gap, shipErr}, damaged)...)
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
// connect to the backup. A small difference at most adds a note for the user, because servers copy their
// logs at different moments, and a replica takes up to a minute to notice a dead primary.
func (r *restore) nearEnd(until, furthest time.Time) bool {
	interval := 10 * time.Second
	if r.MariaDB != nil {
		interval = max(interval, r.MariaDB.LogsEvery)
	}

	switch more := furthest.Sub(until); {
	case more > time.Minute+2*interval:
		return false
	case more > interval+2*time.Second:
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
	unrelated := err == nil && info.Timeline != db.Timeline && info.ServerID != db.Position.Primary
	if unrelated {
		return nil
	}

	err = r.ship(ctx, r.newShipper())
	if errors.Is(err, mariadb.ErrDown) {
		// ship has read the stopped server's files instead.
		return nil
	}

	return err
}
