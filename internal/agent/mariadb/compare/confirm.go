package compare

import (
	"context"
	"errors"
	"time"
)

const (
	holdLimit   = time.Second             // for getting a lock on the primary, and for a replica to catch up under it
	blockLimit  = 1800 * time.Millisecond // for that and the reads of a table that is not InnoDB
	minReadTime = 100 * time.Millisecond
	lockLimit   = 6 * time.Second // for all that happens under a lock; a session that takes longer is closed
	freeFactor  = 10              // after a lock, writers have the rows for this many times as long
)

// confirm returns the checksums of c at one GTID on both servers. c is one row, or a table without
// a key. They are unequal only if they were so twice.
func (l *Live) confirm(ctx context.Context, r *Replica, c chunk) (p pair[checksum], err error) {
	deadline := time.Now().Add(l.Wait)
	for unequal := 0; unequal < 2; {
		l.held = 0
		err = r.CatchUp(ctx, holdLimit/2)
		if err == nil { // writers must not wait for a replica that is known to lag
			p, err = l.lockAndRead(ctx, r, c)
		}

		if err := l.Rest(ctx, freeFactor*l.held); err != nil {
			return p, err
		}

		switch {
		case errors.Is(err, ErrLagging) && time.Now().Before(deadline):
		case err != nil || p.source == p.copied:
			return p, err
		default:
			unequal++
		}
	}

	return p, nil
}

// lockAndRead keeps writers off c until the replica has caught up. The primary's rows are then the
// same at every position that the replica can be at.
func (l *Live) lockAndRead(ctx context.Context, r *Replica, c chunk) (p pair[checksum], err error) {
	lock := "LOCK TABLES " + c.sql() + " READ"
	switch {
	case c.transactional() && c.key == nil:
		return l.readSnapshots(ctx, r, c, lock)
	case c.transactional():
		lock = c.query(c.checksumColumns()) + " LOCK IN SHARE MODE"
	}

	begin := time.Now()
	err = l.locked(ctx, r, lock, func(ctx context.Context) (err error) {
		c.blocked = time.Since(begin)
		if p.source, err = c.checksum(ctx, l.Locker); err != nil {
			return err
		}

		c.blocked = time.Since(begin)
		p.copied, err = c.checksum(ctx, r)
		return err
	})

	return p, err
}

// readSnapshots is lockAndRead for a whole table of InnoDB. The table may be large, so the lock lasts only until both
// servers have a snapshot.
func (l *Live) readSnapshots(ctx context.Context, r *Replica, c chunk, lock string) (p pair[checksum], err error) {
	// The SELECT keeps the table from being renamed.
	begin := "START TRANSACTION WITH CONSISTENT SNAPSHOT; SELECT 1" + c.from() + " LIMIT 1"
	err = l.locked(ctx, r, lock, func(ctx context.Context) error {
		return errors.Join(l.Primary.Exec(ctx, begin), r.Exec(ctx, begin))
	})
	if err == nil {
		p.source, err = c.checksum(ctx, l.Primary)
	}

	// A session gives way only during a query, so the primary lets the table go before the replica reads.
	err = errors.Join(err, l.Primary.Exec(ctx, "ROLLBACK"))
	if err == nil {
		p.copied, err = c.checksum(ctx, r)
	}

	return p, errors.Join(err, r.Exec(ctx, "ROLLBACK"))
}

// locked takes a lock on the primary, lets the replica catch up, and runs job. If unlocking
// succeeds, the lock has held all along.
func (l *Live) locked(ctx context.Context, r *Replica, lock string, job func(context.Context) error) error {
	brief, cancel := context.WithTimeout(ctx, lockLimit)
	defer cancel()

	begin := time.Now()

	// With autocommit, LOCK TABLES would not wait for InnoDB's transactions. The timeout ends the
	// lock of a process that is suspended.
	err := l.Locker.Exec(brief, "SET autocommit=0, @idle=@@wait_timeout, wait_timeout=4; "+lock)
	if err == nil {
		err = r.CatchUp(brief, holdLimit-time.Since(begin))
	}
	if err == nil {
		err = job(brief)
	}

	if unlock := l.Locker.Exec(ctx, "ROLLBACK; UNLOCK TABLES; SET wait_timeout=@idle"); unlock != nil {
		return unlock
	}

	l.held = time.Since(begin)
	return err
}
