package compare

import (
	"context"
	"fmt"
)

func (l *Live) compareRows(ctx context.Context, t table, replicas []*Replica) error {
	if l.Earlier.of(t).Done {
		return nil
	}

	sets, err := t.rowSets(ctx, l.Primary)
	if err != nil {
		return err
	}

	for _, rs := range sets {
		k, err := rs.findKey(ctx, l.Primary)
		if err != nil {
			return err
		}

		rs.period = nil // a cascade gives each server times of its own

		w := walk{Live: l, replicas: replicas, size: firstChunk}
		if err := w.run(ctx, &chunk{rowSet: &rs, key: k, where: "TRUE"}); err != nil {
			return err
		}
	}

	l.mark(t, Bookmark{Done: true})
	return nil
}

// A walk compares a set of rows, chunk by chunk.
type walk struct {
	*Live
	replicas []*Replica
	size     int  // of the next chunk, in rows
	wide     bool // the rows are too long for glances
}

func (w *walk) run(ctx context.Context, rest *chunk) error {
	t := rest.table
	keyName := fmt.Sprint(rest.key)
	rowsBefore := w.Rows

	if b := w.Earlier.of(t); b.Key == keyName && rest.key != nil && !rest.history {
		rest = rest.after(b.After)
		rowsBefore -= b.Rows
	}

	for rest != nil && len(pending(w.replicas, t.Object)) > 0 {
		head, tail, err := rest.split(ctx, w.Primary, w.size)
		if err != nil {
			return err
		}
		rest = tail

		if err := w.compare(ctx, head); err != nil {
			return err
		}

		if rest != nil && !rest.history {
			w.mark(t, Bookmark{Key: keyName, After: rest.start, Rows: w.Rows - rowsBefore})
		}
		if err := w.Rest(ctx, 0); err != nil {
			return err
		}
	}

	return nil
}

// compare compares one chunk, and chooses the size of the next.
func (w *walk) compare(ctx context.Context, c chunk) error {
	limit := maxChunk

	// Most tables end with their first chunk, and a glance would gain them nothing.
	if c.start != "" && !w.wide {
		g, equal := w.glanceAtAll(ctx, c, pending(w.replicas, c.Object))
		if equal {
			w.count(c, g.rows)
			w.size = min(nextSize(w.size, g.took), g.rowsThatFit())
			return nil
		}

		if g.cut {
			w.wide = w.size <= firstChunk
			limit = firstChunk
		}
	}

	took, err := w.compareChunk(ctx, c, pending(w.replicas, c.Object))
	w.size = min(nextSize(w.size, took), limit)
	return err
}
