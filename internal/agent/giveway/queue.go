package giveway

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// waiting selects the sessions that wait for a lock of the server, as opposed to a row lock of InnoDB.
//
// A replica's applier does not count at a global lock, because no reader queues behind it there.
const waiting = ` FROM information_schema.processlist WHERE state IN (
	'Waiting for table metadata lock', 'Waiting for schema metadata lock', 'Waiting for table level lock', 'Waiting for table flush')
	OR user<>'system user' AND state IN ('Waiting for backup lock', 'Waiting for global read lock', 'Waiting for commit lock')`

// A queue follows the sessions that wait for locks. The server tells only when their statements began.
type queue struct {
	since map[uint64]time.Time // by session ID
}

// check returns a *ConflictError if a session has waited too long for the locks.
func (q *queue) check(ctx context.Context, g Guard, locks func() Locks) error {
	overdue, err := q.overdue(ctx, g)
	if err != nil {
		return fmt.Errorf("watch the site's queries: %w", err)
	}
	if len(overdue) == 0 {
		return nil
	}

	// On MySQL, opening a table may lock its database too. No probe shows that.
	held := locks()
	if held.Global || slices.ContainsFunc(overdue, waitsForDatabase) {
		return &ConflictError{}
	}

	wanted, err := g.wanted(ctx, held.Metadata, overdue)
	if err != nil {
		return fmt.Errorf("watch the site's queries: %w", err)
	}

	// The job may have released a table meanwhile.
	held = locks()
	wanted = slices.DeleteFunc(wanted, func(t Table) bool { return !slices.Contains(held.Metadata, t) })

	// No probe shows a waiting write, and a trigger may hide its table. So a read lock is always to blame.
	if len(wanted) == 0 && len(held.Read) == 0 {
		return nil
	}

	wanted = append(wanted, namedIn(overdue, held.Read)...)

	// A replica's applier shows no statement, but a single read lock leaves no doubt.
	if len(wanted) == 0 && len(held.Read) == 1 {
		wanted = held.Read
	}

	return &ConflictError{Tables: wanted}
}

func waitsForDatabase(waiter sqlconn.Row) bool {
	return waiter["state"] == "Waiting for schema metadata lock"
}

// update reads which sessions wait, with a query's FROM and WHERE.
func (q *queue) update(ctx context.Context, g Guard, from string) error {
	now := time.Now()
	rows, err := g.query(ctx, "SELECT id id"+from)

	since := map[uint64]time.Time{}
	for _, r := range rows {
		id := r.Uint("id")
		since[id] = cmp.Or(q.since[id], now)
	}
	q.since = since

	return err
}

// longestWait returns the longest wait among the sessions that match.
func (q *queue) longestWait(match func(session uint64) bool) (longest time.Duration) {
	for id, since := range q.since {
		if match(id) {
			longest = max(longest, time.Since(since))
		}
	}
	return longest
}

// overdue returns the state and the text of all waiting sessions if one of them has waited for MaxWait.
func (q *queue) overdue(ctx context.Context, g Guard) ([]sqlconn.Row, error) {
	if err := q.update(ctx, g, waiting); err != nil {
		return nil, err
	}
	if q.longestWait(func(uint64) bool { return true }) < MaxWait {
		return nil, nil
	}

	// Only this query reads the texts, for which MariaDB needs a temporary table on disk.
	return g.query(ctx, "SELECT DISTINCT state state, LEFT(info, 500) text"+waiting)
}

// wanted returns the tables for which some session wants an exclusive lock. It tries the tables that the statements name
// first, because there may be thousands of others.
func (g Guard) wanted(ctx context.Context, tables []Table, statements []sqlconn.Row) (wanted []Table, err error) {
	for _, candidates := range [][]Table{namedIn(statements, tables), tables} {
		for _, t := range candidates {
			// A new reader queues behind that session. MySQL's lock_wait_timeout is at least a second.
			_, err := g.query(ctx, "/*M! SET STATEMENT lock_wait_timeout=0 FOR */ "+t.touch("/*+ MAX_EXECUTION_TIME(50) */"))
			if sqlconn.IsError(err, sqlconn.CodeLockWait, sqlconn.CodeQueryTimeout) {
				wanted = append(wanted, t)
			} else if err != nil && !sqlconn.IsServerError(err) {
				return nil, err
			}

			if len(wanted) == maxWanted {
				break
			}
		}

		if len(wanted) > 0 {
			break
		}
	}

	return wanted, nil
}

// maxWanted bounds the time that the probes of MySQL take while the site waits.
const maxWanted = 4

// namedIn returns the tables whose names occur in the statements.
func namedIn(statements []sqlconn.Row, tables []Table) []Table {
	var texts []string
	for _, s := range statements {
		texts = append(texts, s["text"])
	}

	text := strings.Join(texts, "\n")
	return slices.DeleteFunc(slices.Clone(tables), func(t Table) bool { return !strings.Contains(text, t.Name) })
}
