package backup

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/backup/mariadb"
	"github.com/drover-lvs/drover/internal/agent/wire"
)

// A Preflight is the result of the checks before a restore: which backup the restore would use, what the backup lacks,
// and the space needed.
type Preflight = wire.RestorePreflight

// Preflight checks a restore of either a folder or a database. Unlike a dry run, it does not wait for a running backup.
func (s *Site) Preflight(ctx context.Context, q Request) (*Preflight, error) {
	if now := s.Now(); q.To.After(now) {
		ahead := q.To.Sub(now).Truncate(time.Second) + time.Second
		return nil, fmt.Errorf("that time is %v in the future, by this server's clock", ahead)
	}

	q.DryRun = true
	r := &restore{Site: s, Request: q}

	// plan may leave a connection open even if it fails.
	err := r.plan(ctx)
	if r.tables.Live != nil {
		defer r.tables.Live.Close()
	}
	if err != nil {
		return nil, err
	}

	b := r.chain.last()
	p := &Preflight{
		Backup: b.ID,
		Time:   r.asOf,
		Proven: b.Valid() && !b.Check.Proven.IsZero(),
		Lacks:  r.result.Lacks,
	}

	if q.Folder != "" {
		return p, r.checkFolder(ctx, p)
	}

	return p, r.checkTables(ctx, p)
}

// checkFolder checks that the requested folder can be restored, and completes p.
func (r *restore) checkFolder(ctx context.Context, p *Preflight) error {
	m, err := r.manifest(ctx, r.chain)
	if err != nil {
		return err
	}

	folder, err := r.inManifest(m, r.Folder)
	if err != nil {
		return err
	}

	if err := r.checkReplace(m, folder); err != nil {
		return err
	}

	// noteLinks may add to the result's Lacks.
	r.noteLinks(m, folder)
	p.Lacks = r.result.Lacks

	p.Time = r.chain.last().Started
	p.Nested = r.nestedTrees(folder)

	_, p.Needed = m.Total(folder)
	p.Free, err = freeBytes(cmp.Or(r.Into, folder))
	return err
}

// checkTables checks that the requested database or table can be restored, and completes p.
func (r *restore) checkTables(ctx context.Context, p *Preflight) error {
	tables, err := r.readTableNotes(ctx, r.chain.last().Database.Notes)
	if err != nil {
		return err
	}

	// The binary logs may create a table that the backup does not have.
	p.Missing = !slices.ContainsFunc(tables, r.wantsTable)
	if p.Missing && !r.replays() {
		item := r.databaseItem(r.Database)
		return fmt.Errorf("backup %s has no %s %q: check the name, or give a time at which it existed",
			p.Backup, item.Kind, item.Name)
	}

	info, err := r.tables.Live.Info(ctx)
	if err != nil {
		return err
	}

	// Even one table needs the whole server unpacked. The catalog has only the compressed size.
	p.Needed = max(mariadb.Size(info.Data), r.chain[0].Database.Archive.Size)
	p.Free, err = freeBytes(cmp.Or(r.Work, r.state))
	return err
}

// freeBytes returns the free space at a path, which need not exist yet.
func freeBytes(path string) (int64, error) {
	for !exists(path) && path != filepath.Dir(path) {
		path = filepath.Dir(path)
	}

	var fs unix.Statfs_t
	if err := unix.Statfs(path, &fs); err != nil {
		return 0, fmt.Errorf("read the free space of %s: %w", path, err)
	}

	return int64(fs.Bavail) * fs.Frsize, nil
}
