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
	result Restored
	work   string // a folder for temporary files

	// plan sets these fields.
	catalog *catalog.Catalog
	chain   chain         // ends with the backup to restore
	logs    []binlog.Path // alternative sequences of binary logs to replay, the preferred sequence first
	datadir string        // the data directory to replace, if the server is stopped
	asOf    time.Time     // the time to which the database returns

	folders swap.Journal
	staged  []Item // an item for each of folders.Stages; with Into or DryRun, every item
	tables  mariadb.Transfer
}

func (s *Site) folderJournal() string { return filepath.Join(s.state, "restore-folders.json") }
func (s *Site) tableJournal() string  { return filepath.Join(s.state, "restore-tables.json") }

// recover cleans up after the last restore, however it ended.
func (s *Site) recover(ctx context.Context) error {
	err := swap.Recover(s.folderJournal())
	if err == nil && s.MariaDB != nil {
		err = mariadb.Recover(ctx, s.account(), s.tableJournal())
	}

	// A stopped server is no error. The table journal stays until the server runs again.
	if err != nil && !errors.Is(err, mariadb.ErrDown) {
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

	// This restore will overwrite the journals, so an interrupted restore must be cleaned up first.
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
		err = r.execute(ctx)
	}
	if sqlconn.IsLost(err) {
		err = fmt.Errorf("%w: %s has closed the connection; check that it runs, and restore again", err, r.flavor())
	}

	// The session holds the server's restore lock, which the clean-up needs.
	if r.tables.Live != nil {
		r.tables.Live.Close()
	}

	// Success, failure and cancellation all end with the same clean-up as a crash.
	if err := s.recover(context.WithoutCancel(ctx)); err != nil {
		r.result.Problems.Add("%v", err)
	}

	r.result.Seconds = time.Since(started).Round(time.Millisecond).Seconds()
	return r.result, err
}

// wantsDatabase reports whether the request includes a database, and the chosen backup has one.
func (r *restore) wantsDatabase() bool {
	return r.chain.last().Database != nil && (r.everything() || r.namesTables())
}

// plan chooses the backup and the binary logs. It rejects an impossible request before the slow unpacking begins.
func (r *restore) plan(ctx context.Context) (err error) {
	if r.Beside && r.Folder != "" {
		r.Into = r.newCopyPath()
	}

	if r.Into != "" {
		entries, err := os.ReadDir(r.Into)
		unreadable := err != nil && !errors.Is(err, fs.ErrNotExist)
		if len(entries) > 0 || unreadable {
			return fmt.Errorf("--into %q: expected an empty or new folder", r.Into)
		}
	}

	r.catalog, err = r.Catalog(ctx)
	if err != nil {
		return err
	}

	// Backups name their folders without symbolic links, but the user's path may lead through a link.
	hasFolder := func(b *catalog.Backup) bool { return rootOf(b, r.Folder) != "" }
	if r.Folder != "" && r.catalog.Newest(hasFolder) == nil {
		r.Folder = resolve(r.Folder)
	}

	b, err := r.chooseBackup()
	if err != nil {
		return err
	}

	// The call is deferred because avoidDamage may still replace b with an older backup.
	defer func() { r.noteLacks(b) }()

	r.result.ID = b.ID
	r.asOf = cmp.Or(r.To, b.Time)

	r.chain, err = r.catalog.Chain(b)
	if err != nil {
		return err
	}

	if !r.wantsDatabase() {
		return nil
	}

	// A server with lower_case_table_names=1 has stored all names in lower case.
	if r.chain.last().Database.Layout.LowerCase == 1 {
		r.Database = strings.ToLower(r.Database)
		r.Table = strings.ToLower(r.Table)
	}

	if err := r.avoidDamage(ctx); err != nil {
		return err
	}
	b = r.chain.last()

	return r.planDatabase(ctx)
}

// planDatabase finds the server and the binary logs for the chosen backup.
func (r *restore) planDatabase(ctx context.Context) error {
	if err := r.findServer(ctx); err != nil {
		return err
	}

	switch {
	case r.replays():
		if err := r.findLogs(ctx); err != nil {
			return err
		}

	case r.datadir != "" && !r.DryRun:
		// This is the last chance to copy the stopped server's binary logs. An error loses nothing, because the logs
		// also stay in the old data directory.
		_ = r.shipOwn(ctx, r.chain.last().Database)
	}

	return r.checkFilters(ctx)
}

// execute stages the data, and then puts the data where the request wants it.
func (r *restore) execute(ctx context.Context) error {
	err := r.stage(ctx)
	if cause := context.Cause(ctx); cause != nil {
		err = cause
	}
	if err != nil {
		// Only a damaged archive is recorded. A mismatch may be this machine's fault, and is for a verify to record.
		if archive.Damaged(err) {
			r.blame(ctx, r.catalog, r.chain.last(), err)
		}

		if r.Into != "" {
			// If the folder can't be removed, its name still warns the user.
			_ = os.RemoveAll(r.unfinishedFolder())
		}

		return fmt.Errorf("nothing was restored: %w", err)
	}

	switch {
	case r.DryRun:
		r.result.Items = r.staged
		return nil
	case r.Into != "":
		return r.finishInto()
	case r.Beside:
		return r.keepBeside(ctx)
	default:
		// A cancellation from here on would leave the site partly restored.
		return r.commit(context.WithoutCancel(ctx))
	}
}

// stage unpacks and verifies all requested data. It replaces no live data.
func (r *restore) stage(ctx context.Context) error {
	if err := r.stageFiles(ctx); err != nil {
		return err
	}

	if r.wantsDatabase() {
		if err := r.stageDatabase(ctx); err != nil {
			return err
		}
	}

	if r.datadir != "" {
		// Unpacking may have taken hours, so check again that the server is stopped.
		return mariadb.CheckUnused(r.datadir)
	}

	return nil
}

// unfinishedFolder returns the subfolder of the --into folder that holds the restored data until its checksums are
// verified.
func (r *restore) unfinishedFolder() string { return filepath.Join(r.Into, "unfinished") }

// finishInto moves the verified data to its final names in the --into folder.
func (r *restore) finishInto() error {
	for _, name := range []string{filesName, r.dataName()} {
		// A restore may have only files, or only a database.
		err := os.Rename(filepath.Join(r.unfinishedFolder(), name), filepath.Join(r.Into, name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}

	if err := os.Remove(r.unfinishedFolder()); err != nil {
		return err
	}

	r.result.Items = r.staged
	return nil
}

// commit replaces the live data with the staged data.
func (r *restore) commit(ctx context.Context) error {
	r.Meter.Begin("putting in force", 0, "")

	// The tables come first. Their switch can fail on a lock, and the folders then still match the tables.
	if err := r.commitTables(ctx); err != nil {
		return err
	}

	return r.commitFolders()
}

// commitTables switches one database after the other, and adds each database to the result.
func (r *restore) commitTables(ctx context.Context) error {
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

	return nil
}

// commitFolders swaps in the staged files, folders and data directory, and adds them to the result.
func (r *restore) commitFolders() error {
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
