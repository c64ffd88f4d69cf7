// Package giveway ends a long read of MariaDB or MySQL before the read holds up the site.
//
// Even a SELECT in a snapshot has a metadata lock. A TRUNCATE or ALTER waits for that lock, and every other query of the
// table queues behind it. Neither server can give a lock a low priority, so a second session watches for such a queue.
package giveway

import (
	"context"
	"fmt"
	"time"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

const (
	// MaxWait is how long a query may wait for a job. The rest of two seconds is for noticing that, and for the KILL.
	MaxWait = 1200 * time.Millisecond

	pollInterval = 100 * time.Millisecond
	queryTimeout = 15 * time.Second
)

// A Table is the name of a table.
type Table struct{ Database, Name string }

func (t Table) String() string { return t.Database + "." + t.Name }

// Touch returns a SELECT that takes the table's metadata lock, and reads no row.
func (t Table) Touch() string { return t.touch("") }

func (t Table) touch(hint string) string {
	// A result from MariaDB's query cache would take no lock.
	return "SELECT " + hint + " /*M! SQL_NO_CACHE */ 1 FROM " + sqlconn.QuoteName(t.Database, t.Name) + " LIMIT 0"
}

// Locks are what a job holds, or is waiting for.
type Locks struct {
	Global   bool    // a backup lock, or FLUSH TABLES WITH READ LOCK
	Metadata []Table // these can't be altered
	Read     []Table // these can't be written either, as after LOCK TABLES
}

// A ConflictError says that a job has given way.
type ConflictError struct {
	Tables []Table // for which the site has waited, as far as they are known
}

func (e *ConflictError) Error() string {
	if len(e.Tables) == 0 {
		return "the site's queries had to wait for a lock"
	}
	return fmt.Sprintf("the site's queries had to wait for the table %q", e.Tables[0])
}

// A Guard watches one server. It is a function that runs a query, in a session of its own with autocommit.
type Guard func(ctx context.Context, query string) ([]sqlconn.Row, error)

// A Job is work that holds locks. Locks and Stop are called from another goroutine, but never after Guard.Run returns.
type Job struct {
	Do    func() error
	Locks func() Locks
	Stop  func() // makes Do release its locks and return
}

// Run does the job. It stops the job if a query has waited too long for the job's locks, and returns a *ConflictError.
// It also stops the job if ctx ends or the guard fails. A job that ends quickly costs no query.
func (g Guard) Run(ctx context.Context, job Job) error {
	var waiters queue
	return run(ctx, job.Do, job.Stop, func() error { return waiters.check(ctx, g, job.Locks) })
}

// run calls do, and stops it as soon as check returns a reason.
func run(ctx context.Context, do func() error, stop func(), check func() error) error {
	done := make(chan struct{})
	stopped := make(chan error)
	go func() { stopped <- watch(ctx, stop, check, done) }()

	err := do()
	close(done)

	if reason := <-stopped; err != nil && reason != nil {
		return reason
	}
	return err
}

// watch returns when done is closed, with the reason for which it has stopped the job, or nil.
func watch(ctx context.Context, stop func(), check func() error, done <-chan struct{}) (reason error) {
	ticker := time.NewTicker(pollInterval)
	defer ticker.Stop()

	for {
		select {
		case <-done:
			// The driver only closes its connection when ctx ends, and the server would finish the statement.
			if ctx.Err() != nil {
				stop()
			}
			return reason

		case <-ticker.C:
		}

		if reason == nil {
			reason = check()
		}

		// A KILL QUERY may arrive between two statements, so stop is repeated.
		if reason != nil {
			stop()
		}
	}
}

// Read is Run for a job that only reads one table, in the session with this CONNECTION_ID. The session survives.
func (g Guard) Read(ctx context.Context, session uint64, t Table, read func() error) error {
	return g.Run(ctx, Job{
		Do:    read,
		Locks: func() Locks { return Locks{Metadata: []Table{t}} },
		Stop:  func() { _, _ = g.query(ctx, fmt.Sprint("KILL QUERY ", session)) }, // The session may have ended.
	})
}

// Kill ends the session with this CONNECTION_ID, unless it has ended already.
func (g Guard) Kill(ctx context.Context, session uint64) {
	_, _ = g.query(ctx, fmt.Sprint("KILL CONNECTION ", session))
}

// query ignores the end of ctx, which would close the session that has to stop the job.
func (g Guard) query(ctx context.Context, query string) ([]sqlconn.Row, error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), queryTimeout)
	defer cancel()
	return g(ctx, query)
}
