package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/agent/backup/binlog"
	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/agent/backup/mariadb"
	"github.com/drover-lvs/drover/internal/agent/backup/swap"
	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// Restored is the result of a restore, or the plan of a dry run.
type Restored = wire.Restored

// An Item is a folder, file, database, table or data directory that a restore brings back.
type Item = wire.RestoredItem

// A restore is one running restore. It stages all data and compares it with the backup's checksums before it replaces
// anything.
type restore struct {
	*Site
	Request
	result  Restored
	work    string
	catalog *catalog.Catalog
	chain   chain
	logs    []binlog.Path

	folders swap.Journal
	staged  []Item // one for each of folders.Stages; with Into, all
	tables  mariadb.Transfer
	datadir string    // to replace, if the server is stopped
	asOf    time.Time // of the database
}

func (s *Site) folderJournal() string { return filepath.Join(s.state, "restore-folders.json") }
func (s *Site) tableJournal() string  { return filepath.Join(s.state, "restore-tables.json") }

// recover cleans up after the last restore, however it ended.
func (s *Site) recover(ctx context.Context) error {
	err := swap.Recover(s.folderJournal())
	if err == nil && s.MariaDB != nil {
		err = mariadb.Recover(ctx, s.MariaDB.Account, s.tableJournal())
	}
	if err != nil && !errors.Is(err, mariadb.ErrDown) { // the table journal stays until MariaDB runs again
		return fmt.Errorf("clean up after the last restore: %w", err)
	}

	return nil
}

// Restore restores what q requests. If it fails, the result's Items list what was replaced before the error.
func (s *Site) Restore(ctx context.Context, q Request) (result Restored, err error) {
	work, end, err := s.begin(ctx, changing)
	if err != nil {
		return result, err
	}
	defer end()

	if err := s.recover(ctx); err != nil {
		return result, err
	}

	started := time.Now()
	r := &restore{
		Site:    s,
		Request: q,
		work:    work,
		folders: swap.Journal{Path: s.folderJournal()},
		tables:  mariadb.Transfer{Journal: s.tableJournal(), Beside: q.Beside},
	}

	err = r.plan(ctx)
	if err == nil {
		err = r.carryOut(ctx)
	}
	if sqlconn.IsLost(err) {
		err = fmt.Errorf("%w: %s has closed the connection; check that it runs, and restore again", err, r.flavor())
	}
	if r.tables.Live != nil {
		r.tables.Live.Close()
	}

	if err := s.recover(context.WithoutCancel(ctx)); err != nil {
		r.result.Problems.Add("%v", err)
	}

	r.result.Seconds = time.Since(started).Round(time.Millisecond).Seconds()
	return r.result, err
}

func (r *restore) wantsDatabase() bool {
	return r.chain.last().Database != nil && (r.everything() || r.tablesToo())
}

// plan chooses the backup and the binary logs. It rejects an impossible request before the slow unpacking begins.
func (r *restore) plan(ctx context.Context) (err error) {
	if r.Beside && r.Folder != "" {
		r.Into = r.copyFolder()
	}

	if r.Into != "" {
		entries, err := os.ReadDir(r.Into)
		if len(entries) > 0 || err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("--into %q: expected an empty or new folder", r.Into)
		}
	}

	if r.catalog, err = r.Catalog(ctx); err != nil {
		return err
	}

	if r.Folder != "" && r.catalog.Newest(func(b *catalog.Backup) bool { return rootOf(b, r.Folder) != "" }) == nil {
		r.Folder = resolve(r.Folder)
	}

	b, err := r.choose()
	if err != nil {
		return err
	}
	defer func() { r.noteLacks(b) }()

	r.result.ID = b.ID
	r.asOf = cmp.Or(r.To, b.Time)

	r.chain, err = r.catalog.Chain(b)
	if err != nil || !r.wantsDatabase() {
		return err
	}

	if r.chain.last().Database.Layout.LowerCase == 1 {
		r.Database = strings.ToLower(r.Database)
		r.Table = strings.ToLower(r.Table)
	}

	if err := r.avoidDamage(ctx); err != nil {
		return err
	}

	b = r.chain.last()
	if err := r.findServer(ctx); err != nil {
		return err
	}

	if !r.replays() {
		if r.datadir != "" && !r.DryRun {
			_ = r.shipOwn(ctx, b.Database) // a last chance; the logs also stay in the old data directory
		}
	} else if err := r.findLogs(ctx); err != nil {
		return err
	}

	return r.checkFilters(ctx)
}

func (r *restore) carryOut(ctx context.Context) error {
	err := r.stageFiles(ctx)
	if err == nil && r.wantsDatabase() {
		err = r.stageDatabase(ctx)
	}
	if err == nil && r.datadir != "" {
		err = mariadb.CheckUnused(r.datadir) // again: unpacking may have taken hours
	}

	if err = cmp.Or(context.Cause(ctx), err); err != nil {
		if archive.Damaged(err) { // a mismatch may be this machine's fault, and is for a verify to record
			r.blame(ctx, r.catalog, r.chain.last(), err)
		}
		if r.Into != "" {
			_ = os.RemoveAll(r.unfinished()) // its name says what it is
		}

		return fmt.Errorf("nothing was restored: %w", err)
	}

	if r.DryRun || r.Into != "" {
		return r.deliver()
	}
	if r.Beside {
		return r.keepBeside(ctx)
	}

	return r.putInForce(context.WithoutCancel(ctx))
}

// unfinished returns the subfolder of the --into folder that holds the restored data until its checksums are verified.
func (r *restore) unfinished() string { return filepath.Join(r.Into, "unfinished") }

func (r *restore) deliver() error {
	if !r.DryRun {
		for _, name := range []string{"files", r.dataName()} {
			err := os.Rename(filepath.Join(r.unfinished(), name), filepath.Join(r.Into, name))
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}

		if err := os.Remove(r.unfinished()); err != nil {
			return err
		}
	}

	r.result.Items = r.staged
	return nil
}

// putInForce replaces the live data with the staged data. It switches the tables first: that can fail on a lock, and
// the folders then still match the tables.
func (r *restore) putInForce(ctx context.Context) error {
	r.Meter.Begin("putting in force", 0, "")

	for _, l := range r.tables.Loads {
		if err := r.tables.Switch(ctx, l); err != nil {
			return err
		}

		r.noteRoute(l)

		item := r.databaseItem(l.Database)
		if l.Replaced {
			item.Aside = archive.Text(l.Old)
		}

		r.result.Items = append(r.result.Items, item)
		if l.Problem != "" {
			r.result.Problems.Add("a trigger, view, routine, event or foreign key of %q is missing: %s",
				l.Database, l.Problem)
		}
	}

	if len(r.staged) == 0 {
		return nil
	}

	if err := r.folders.Commit(); err != nil {
		return err
	}

	for i, item := range r.staged {
		if old := r.folders.Stages[i].Old(); exists(old) {
			item.Aside = archive.Text(old)
		}
		r.result.Items = append(r.result.Items, item)
	}

	return nil
}
