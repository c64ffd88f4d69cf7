package mariadb

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/drover-lvs/drover/internal/agent/giveway"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const (
	// checksumAttempts is how often a table is read if its checksum has to give way to the site.
	checksumAttempts = 3
	// conflictPause lets the queries run that have queued behind a checksum.
	conflictPause = 2 * time.Second
)

// runBesideSite is run with a guard. It returns the longest wait of the site's queries for the backup lock.
func (j Job) runBesideSite(ctx context.Context, w io.Writer, s *stages) (time.Duration, error) {
	watcher, err := j.Account.Connect(ctx)
	if err != nil {
		return 0, err
	}
	defer watcher.Close()

	running, cancel := context.WithCancel(ctx)
	defer cancel()

	guard := giveway.Guard(watcher.rows)
	return guard.RunBackup(ctx, giveway.BackupJob{
		Do:   func() error { return j.run(running, w, s) },
		Lock: s.currentLock,
		Stop: func() {
			cancel()

			// A session that waits for a lock needs a second to notice that its client is gone.
			if session := s.currentLock().Session; session != 0 {
				guard.Kill(ctx, session)
			}
		},
	})
}

// noteBesideSite is note for the live server, where a long checksum must not hold up an ALTER and the queries behind it.
func (m *Moment) noteBesideSite(ctx context.Context, j Job, c *Conn) error {
	watcher, err := j.Account.Connect(ctx)
	if err != nil {
		return err
	}
	defer watcher.Close()

	session, err := c.row(ctx, "SELECT CONNECTION_ID() id")
	if err != nil {
		return err
	}

	g := guardedConn{Conn: c, id: session.Uint("id"), guard: watcher.rows}
	return m.note(ctx, c, g.measure, j.Data, j.Noting(int64(len(m.Tables))))
}

// A guardedConn is the session of a snapshot, with another session that watches it.
type guardedConn struct {
	*Conn
	id    uint64
	guard giveway.Guard
}

// measure is Conn.measure, but gives way to the site and tries again. The error may be a *giveway.ConflictError.
func (g guardedConn) measure(ctx context.Context, t Table) (noted Table, err error) {
	for attempt := 1; ; attempt++ {
		err = g.guard.Read(ctx, g.id, giveway.Table{Database: t.Database, Name: t.Name}, func() (err error) {
			noted, err = g.Conn.measure(ctx, t)
			return err
		})
		if !gaveWay(err) || attempt == checksumAttempts {
			return noted, err
		}

		if err := g.exec(ctx, releaseTable); err != nil {
			return t, err
		}
		if err := sleep.For(ctx, conflictPause); err != nil {
			return t, err
		}
	}
}

func gaveWay(err error) bool {
	_, is := errors.AsType[*giveway.ConflictError](err)
	return is
}
