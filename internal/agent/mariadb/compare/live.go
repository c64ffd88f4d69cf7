package compare

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/giveway"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A Live compares running replicas with their primary.
type Live struct {
	Scope
	Primary, Locker Session // two sessions with the primary
	Replicas        []*Replica
	Wait            time.Duration // how long a replica may lag before the comparison goes on without it
	TablesOnly      bool
	Rest            func(ctx context.Context, atLeast time.Duration) error // pauses between steps, while nothing is locked
	Progress        func(done, total int64)                                // of the rows; the total is an estimate

	Earlier Bookmarks                      // of an interrupted comparison of the same servers
	Reached func(table string, b Bookmark) // may be nil

	Tables, Rows int64 // that Run has read on the primary

	// Current is the table that Run is comparing. A session may give way on it, with a *giveway.ConflictError.
	Current giveway.Table

	held    time.Duration // the last lock
	began   []*Replica    // those without an error at the start
	left    estimate
	created map[Object]string // see Bookmark
}

// A Replica is one server of a comparison, and its result.
type Replica struct {
	Session
	// CatchUp waits until the replica shows all that the primary has committed so far. After limit
	// it returns ErrLagging.
	CatchUp func(ctx context.Context, limit time.Duration) error

	Differences []Finding
	Unchecked   []Finding // the objects that could not be compared
	Reworded    []Object  // the views that have another text, and may still be equal
	Err         error     // why the comparison has ended early
}

// ErrLagging means that a replica has not caught up in time.
var ErrLagging = errors.New("it is too far behind")

// Run stores the results in the replicas. It fails only if the primary does.
func (l *Live) Run(ctx context.Context) error {
	const yield = "SET lock_wait_timeout=1, innodb_lock_wait_timeout=1, innodb_table_locks=1"
	tables, err := l.tables(ctx, l.Primary)
	if err := errors.Join(err, l.Primary.Exec(ctx, yield), l.Locker.Exec(ctx, yield)); err != nil {
		return err
	}

	all := map[Object]table{}
	for _, r := range l.Replicas {
		if r.Err != nil {
			continue
		}

		l.began = append(l.began, r)

		theirs, err := l.tables(ctx, r)
		maps.Copy(all, theirs)

		r.Err = errors.Join(err, r.Exec(ctx, yield))
		if r.Err == nil && !l.TablesOnly {
			r.Err = l.compareCatalogs(ctx, r)
		}
	}

	maps.Copy(all, tables)
	l.survey(ctx, tables)

	for _, o := range sorted(all) {
		l.left.begin(o)
		l.Current = giveway.Table{Database: o.Database, Name: o.Name}

		if err := l.retryTable(ctx, all[o]); err != nil {
			return err
		}
	}

	for _, r := range l.Replicas {
		if r.Err == nil { // it must have been a replica to the end
			r.Err = r.CatchUp(ctx, l.Wait)
		}
	}

	l.Tables = int64(len(tables))
	return ctx.Err()
}

func (l *Live) compareCatalogs(ctx context.Context, r *Replica) error {
	for _, read := range append(l.readers(), l.tableNames()) {
		if err := l.compareDefinitions(ctx, r, read); err != nil {
			return err
		}
	}

	views := Replica{Session: r.Session, CatchUp: r.CatchUp}
	err := l.compareDefinitions(ctx, &views, l.viewTexts())

	for _, f := range views.Differences {
		if r.pending(f.Object) {
			r.Reworded = append(r.Reworded, f.Object)
		}
	}

	return err
}

// pending reports whether the replica still takes part, and has no result for o.
func (r *Replica) pending(o Object) bool {
	return r.Err == nil && !Names(r.Differences, o) && !Names(r.Unchecked, o)
}

// Names reports whether one of the findings is about o.
func Names(findings []Finding, o Object) bool {
	return slices.ContainsFunc(findings, func(f Finding) bool { return f.Object == o })
}

// No lock keeps a definition still. So it differs only if both servers give the same answers in so many rounds.
const (
	definitionRounds = 12
	roundPause       = 5 * time.Millisecond // grows with each round
)

func (l *Live) compareDefinitions(ctx context.Context, r *Replica, read reader) error {
	source, err1 := read(ctx, l.Primary)
	copied, err2 := read(ctx, r)
	if err := cmp.Or(err1, err2, l.Rest(ctx, 0)); err != nil || maps.Equal(source, copied) { // as usual, which needs no wait
		return err
	}

	var first map[Object]pair[string]
	changed := map[Object]bool{}
	for round := range definitionRounds {
		found, err := sample(ctx, l, r, round, read)
		if err != nil {
			return err
		}

		if round == 0 {
			first = found
		}

		intersect(first, found)
		if len(first) == 0 {
			return nil
		}

		for o, p := range first {
			changed[o] = changed[o] || found[o] != p
		}
	}

	for _, f := range explain(first) {
		if changed[f.Object] {
			r.note(f.Object, errChanging)
		} else {
			r.Differences = append(r.Differences, f)
		}
	}

	return nil
}

// sample reads on the primary, and on the replica once that has caught up. A mismatch may come from a write in between.
func sample[K, V comparable](ctx context.Context, l *Live, r *Replica, round int, read func(context.Context, Session) (map[K]V, error)) (map[K]pair[V], error) {
	if err := l.Rest(ctx, time.Duration(round)*roundPause); err != nil {
		return nil, err
	}

	source, err := read(ctx, l.Primary)
	if err != nil {
		return nil, err
	}

	if err := r.CatchUp(ctx, l.Wait); err != nil {
		return nil, err
	}

	copied, err := read(ctx, r)
	return mismatches(source, copied), err
}

// intersect keeps the suspects that were found again. What was equal once is equal.
func intersect[K comparable, V any](suspects, found map[K]V) {
	maps.DeleteFunc(suspects, func(k K, _ V) bool {
		_, again := found[k]
		return !again
	})
}

// ofObject reports whether err concerns one object, so that the comparison can go on with the next.
func ofObject(err error) bool {
	_, gaveWay := errors.AsType[*giveway.ConflictError](err)
	return gaveWay || sqlconn.IsServerError(err) || errors.Is(err, errChanging) || errors.Is(err, errBusy)
}

const tooLarge = "has no usable key, and reading it at once would block writes: add a primary key, or convert it to InnoDB"

// note records an error, which may be nil, of the comparison of o.
func (r *Replica) note(o Object, err error) {
	switch {
	case sqlconn.IsError(err, sqlconn.CodeStatementTimeout, sqlconn.CodeQueryTimeout):
		r.Unchecked = append(r.Unchecked, Finding{Object: o, Text: tooLarge})
	case ofObject(err):
		r.Unchecked = append(r.Unchecked, Finding{Object: o, Text: fmt.Sprint("was not compared: ", err)})
	case err != nil:
		r.Err = err
	}
}

// tableAttempts is how often a table is tried. An ALTER TABLE or a lock can make a query fail.
const tableAttempts = 4

func (l *Live) retryTable(ctx context.Context, t table) error {
	replicas := slices.Clone(l.Replicas)
	counted := l.Rows
	failed := func(f Finding) bool { return f.Object == t.Object && f.Text != tooLarge }
	for attempt := 0; attempt < tableAttempts && len(replicas) > 0; attempt++ {
		for _, r := range replicas {
			r.Unchecked = slices.DeleteFunc(r.Unchecked, failed)
		}

		l.Rows = counted

		err := l.compareTable(ctx, t, replicas)
		if err != nil && !ofObject(err) {
			return err
		}

		for _, r := range pending(replicas, t.Object) {
			r.note(t.Object, err)
		}

		replicas = slices.DeleteFunc(replicas, func(r *Replica) bool {
			return !slices.ContainsFunc(r.Unchecked, failed)
		})
	}

	return nil
}

func pending(replicas []*Replica, o Object) []*Replica {
	return slices.DeleteFunc(slices.Clone(replicas), func(r *Replica) bool { return !r.pending(o) })
}

// compareTable returns the primary's errors, and notes those of the replicas.
func (l *Live) compareTable(ctx context.Context, t table, replicas []*Replica) error {
	if l.MySQL && t.engine == "MEMORY" {
		var err error
		if replicas, err = l.compareUnopened(ctx, t.Object, replicas); err != nil {
			return err
		}
	}

	for _, r := range pending(replicas, t.Object) {
		r.note(t.Object, l.compareDefinitions(ctx, r, t.definition))
	}

	if len(pending(replicas, t.Object)) == 0 {
		return nil
	}

	err := l.compareRows(ctx, t, replicas)
	if sqlconn.IsMissingTable(err) { // it was dropped
		return nil
	}

	return err
}
