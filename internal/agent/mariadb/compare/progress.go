package compare

import (
	"context"
	"slices"
)

// A Bookmark says how far the rows of a table were equal on all replicas that took part.
type Bookmark struct {
	Done  bool   `json:"done,omitempty"`  // to the end
	Key   string `json:"key,omitempty"`   // describes the index and its columns
	After string `json:"after,omitempty"` // the ID of the last equal row
	Rows  int64  `json:"rows,omitempty"`  // up to there

	// Created is the table's create_time. It shows whether another table has taken the name.
	Created string `json:"created,omitempty"`
}

// Bookmarks are by the table's quoted name.
type Bookmarks map[string]Bookmark

func (b Bookmarks) of(t table) Bookmark { return b[t.sql()] }

// mark reports a bookmark, unless a replica has left or has a finding for the table. A restart empties a MEMORY table,
// so such a table gets no bookmark.
func (l *Live) mark(t table, b Bookmark) {
	missed := slices.ContainsFunc(l.began, func(r *Replica) bool { return !r.pending(t.Object) })
	if l.Reached != nil && !missed && t.engine != "MEMORY" {
		b.Created = l.created[t.Object]
		l.Reached(t.sql(), b)
	}
}

// An estimate has the rows that a comparison has yet to read, as the primary guesses them.
type estimate struct {
	tables         map[Object]int64
	current, later int64
}

// survey drops the bookmarks of tables that were replaced, and estimates the rows that are left.
func (l *Live) survey(ctx context.Context, tables map[Object]table) {
	// After an error, the comparison begins again, and the progress lacks its total.
	rows, _ := l.Primary.Query(ctx, `SELECT table_schema db, table_name name, table_rows n, create_time created
		FROM information_schema.tables WHERE table_type<>'VIEW' AND table_schema `+l.Schemas)

	stored := l.Earlier
	l.Earlier = Bookmarks{}
	l.created = map[Object]string{}
	l.left = estimate{tables: map[Object]int64{}}

	for _, r := range rows {
		t, compared := tables[Object{KindTable, r["db"], r["name"]}]
		if !compared {
			continue
		}

		l.created[t.Object] = r["created"]
		if b := stored.of(t); b.Created == r["created"] {
			l.Earlier[t.sql()] = b
		}

		if b := l.Earlier.of(t); !b.Done {
			l.left.tables[t.Object] = max(r.Int("n")-b.Rows, 0)
			l.left.later += l.left.tables[t.Object]
		}
	}
}

func (e *estimate) begin(table Object) {
	e.current = e.tables[table]
	e.later -= e.current
}

// count adds the rows of a chunk to the progress.
func (l *Live) count(c chunk, rows int64) {
	if c.history {
		return
	}

	l.Rows += rows
	l.left.current = max(l.left.current-rows, 0)
	l.Progress(l.Rows, l.Rows+l.left.current+l.left.later)
}
