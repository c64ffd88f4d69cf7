package mariadb

import (
	"context"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/agent/wire"
)

// Keep ends a restore without replacing the live tables: the restored tables stay in their staging
// database, l.New. That copy has no foreign keys, triggers, views, routines or events.
func (t *Transfer) Keep(ctx context.Context, l *Load) error {
	if err := t.Live.dropKeys(ctx, l.New); err != nil {
		return err
	}

	// Recover drops the staging database of every load that is still in the journal.
	t.Loads = slices.DeleteFunc(t.Loads, func(other *Load) bool { return other == l })
	return archive.SaveRecord(t.Journal, t)
}

// Rows holds the row counts of a restored copy and of the live tables.
type Rows = wire.RowCounts

// Count counts the rows of the restored tables in l, and the rows of the live tables that they would replace.
func (t *Transfer) Count(ctx context.Context, l *Load) (*Rows, error) {
	var rows Rows
	for _, table := range l.Tables {
		rows.Copy += table.Rows
	}

	live, err := l.tablesIn(ctx, t.Live)
	if err != nil {
		return nil, err
	}

	for _, table := range live {
		if !table.stored() {
			continue
		}

		_, source, err := t.Live.columns(ctx, table)
		if err != nil {
			return nil, err
		}

		r, err := t.Live.row(ctx, "SELECT COUNT(*) n FROM "+source)
		if err != nil {
			return nil, err
		}

		rows.Live += r.Int("n")
	}

	return &rows, nil
}
