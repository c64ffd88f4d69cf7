package backup

import (
	"context"
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/agent/backup/mariadb"
)

// damagedTables returns the tables that were damaged when a backup was taken.
func (s *Site) damagedTables(ctx context.Context, b *catalog.Backup) ([]mariadb.Table, error) {
	if b.Database.Damaged == 0 {
		return nil, nil
	}

	tables, err := s.readTableNotes(ctx, b.Database.Notes)
	return slices.DeleteFunc(tables, func(t mariadb.Table) bool { return !t.Damaged }), err
}

// avoidDamage handles a chosen backup that lacks damaged tables. It switches to an older backup if that loses nothing:
// when the request is for the damaged table itself, or when the restore replays binary logs.
func (r *restore) avoidDamage(ctx context.Context) error {
	b := r.chain.last()
	damaged, err := r.damagedTables(ctx, b)
	if err != nil || len(damaged) == 0 {
		return err
	}

	first := slices.IndexFunc(damaged, r.wantsTable)
	wantsDamaged := first >= 0
	wantsDamagedTable := wantsDamaged && r.Table != ""

	older := r.catalog.Newest(func(b *catalog.Backup) bool { return r.hasIntactTables(ctx, b) })
	olderLosesNothing := r.onlyTables() && (r.replays() || wantsDamagedTable)
	chosenByUser := r.ID != ""

	switch {
	case older != nil && olderLosesNothing && !chosenByUser:
		r.result.Notes.Add("starting from an older backup, because %s lacks the damaged table %q",
			b.ID, damaged[max(first, 0)])

		r.result.ID = older.ID
		if r.To.IsZero() {
			r.asOf = older.Time
		}

		r.chain, err = r.catalog.Chain(older)
		return err

	case older == nil && wantsDamagedTable:
		return fmt.Errorf("table %q was damaged when %s was taken, and no other backup has it", damaged[first], b.ID)

	case older != nil && wantsDamagedTable, older != nil && wantsDamaged && !chosenByUser:
		return fmt.Errorf("%s lacks the damaged table %q: give the ID %s for the newest backup that has it, or this one's to restore the rest",
			b.ID, damaged[first], older.ID)
	}

	// The restore goes on without the damaged tables.
	r.tables.Missing = damaged
	for _, t := range damaged {
		if r.wantsTable(t) {
			r.result.Problems.Add("table %q is not restored: it was damaged when %s was taken", t, b.ID)
		}
	}

	return nil
}

// hasIntactTables reports whether b can serve the request, and none of the tables that the restore needs was damaged.
func (r *restore) hasIntactTables(ctx context.Context, b *catalog.Backup) bool {
	if r.checkBackup(b) != nil || !b.Valid() || b.Database == nil {
		return false
	}

	damaged, err := r.damagedTables(ctx, b)
	if err != nil {
		return false
	}

	if r.replays() {
		// The binary logs may name any table.
		return len(damaged) == 0
	}

	return !slices.ContainsFunc(damaged, r.wantsTable)
}
