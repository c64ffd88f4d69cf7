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
	dense    bool // the last chunk had over half of the rows that it could have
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
		head, tail, err := w.split(ctx, rest)
		if err != nil {
			return err
		}
		rest = tail

		if err := w.step(ctx, head); err != nil {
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

// split spares the primary the search for a chunk's end while the key has few gaps. Only that search finds the table's end.
func (w *walk) split(ctx context.Context, c *chunk) (head chunk, rest *chunk, err error) {
	if head, rest := c.splitByNumber(w.size); w.dense && rest != nil {
		return head, rest, nil
	}
	return c.split(ctx, w.Primary, w.size)
}

// step compares one chunk, and notes how full it was.
func (w *walk) step(ctx context.Context, c chunk) error {
	size := w.size
	rowsBefore := w.Rows
	err := w.compare(ctx, c)

	// A chunk with many gaps is quick, which says nothing about a full one. Rows of history are not counted.
	w.dense = w.Rows-rowsBefore > int64(size/2)
	if !w.dense && !c.history {
		w.size = min(w.size, size)
	}

	return err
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
