package backup

import (
	"context"
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/agent/backup/tree"
)

// lack marks the backup as incomplete, with a formatted reason. path names the missing files, or is
// "" for the database. The reason is stored in backup.json, which is not encrypted.
func (r *run) lack(kind catalog.LackKind, path, format string, values ...any) {
	r.advise(kind, path, fmt.Sprintf(format, values...), "")
}

// advise marks the backup as incomplete, with a reason and advice for the user. path names the
// missing files, or is "" for the database.
func (r *run) advise(kind catalog.LackKind, path, reason, advice string) {
	m := &r.made
	l := catalog.Lack{Kind: kind, Path: archive.Text(path), Reason: reason, Advice: advice}
	m.Partial = true
	m.Lacks = append(m.Lacks, l)
	m.Problems = append(m.Problems, l.String())
}

// lose marks the backup as incomplete because of err. The error may name files or tables, so its text is not stored in
// an encrypted repository.
func (r *run) lose(kind catalog.LackKind, path, reason string, err error) {
	r.lack(kind, path, "%s: %v", reason, err)
	if len(r.Recipients) > 0 {
		r.made.Lacks[len(r.made.Lacks)-1].Reason = reason
	}
}

// inspect marks the backup as incomplete for losses that cause no error, such as a missing mount or a shrunken folder.
// old holds the expected sizes and mounts; inspect also records the sizes and mounts that the next backup should
// expect.
func (r *run) inspect(old catalog.Baseline) error {
	mounts, err := tree.Mounts()
	if err != nil {
		return fmt.Errorf("read the list of mounts: %w", err)
	}

	next := old
	if r.made.Files != nil {
		next.Mounts = r.checkMounts(old.Mounts, mounts)
		next.Areas = r.checkAreas(old.Areas, next.Mounts)
		r.checkLinks()
	}

	if r.made.Database != nil {
		next.Tables = r.checkTables(old.Tables)
	}

	r.made.Baseline = &next
	return nil
}

// foresee returns what a backup would lack now. It reads no file's content and stores nothing.
func (s *Site) foresee(ctx context.Context, c *catalog.Catalog) (catalog.Lacks, error) {
	old := c.Baseline(s.Name)
	r := &run{Site: s, tables: old.Tables}
	r.look(ctx)

	if r.made.Files != nil {
		s.Meter.Begin("looking for changed files", 0, "")
		r.found = tree.Scan(ctx, convert[string](r.made.Files.Folders), s.excludes())
	}

	if err := r.inspect(old); err != nil {
		return nil, err
	}

	// Only a real backup shows whether the other lacks are gone. Assume that they remain until the next scheduled
	// backup.
	if last := c.Newest(func(b *catalog.Backup) bool { return b.Server == s.Name }); last != nil {
		r.made.Lacks = append(r.made.Lacks, slices.DeleteFunc(slices.Clone(last.Lacks), foreseeable)...)
	}

	return r.made.Lacks, ctx.Err()
}

// foreseeable reports whether the prediction of what the next backup will miss may forget l, a part
// of the site that the last backup missed. It may if l can be checked again without taking a
// backup, or is worth a retry anyway. Otherwise the next backup is assumed to miss l too.
func foreseeable(l catalog.Lack) bool {
	if l.Kind == catalog.Shrunk {
		return l.Path != ""
	}
	return catalog.Lacks{l}.Has(catalog.NoFolder, catalog.NoDatabase, catalog.NoMount, catalog.Stale, catalog.Linked)
}
