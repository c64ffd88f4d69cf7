package backup

import (
	"cmp"
	"context"
	"crypto/rand"
	"path/filepath"
	"strings"
)

// newCopyPath returns a new path for a restored copy, in a place that no web server serves and no job cleans up.
func (s *Site) newCopyPath() string {
	name := "copy-" + s.Now().Format("20060102-150405-") + strings.ToLower(rand.Text()[:4])
	return filepath.Join(cmp.Or(s.Work, s.state), name)
}

// keepBeside keeps the staged database in the running server, under its staging name, next to the live database.
func (r *restore) keepBeside(ctx context.Context) (err error) {
	l := r.tables.Loads[0]
	if err := r.tables.Keep(ctx, l); err != nil {
		return err
	}

	item := r.databaseItem(l.New)
	r.Meter.Begin("comparing tables", 0, "")

	item.Rows, err = r.tables.Count(ctx, l)
	if err != nil {
		// Damage to the live tables may be the reason for this restore, so the restore still succeeds.
		r.result.Notes.Add("can't count the live rows: %v", err)
	}

	r.result.Items = []Item{item}
	return nil
}
