package giveway

import (
	"context"
	"fmt"
	"time"
)

// waitingForBackup leaves out a replica's appliers, whose wait only makes the replica lag.
const waitingForBackup = " FROM information_schema.processlist WHERE state='Waiting for backup lock' AND user<>'system user'"

// A BackupJob is a Job that ends under MariaDB's backup lock.
type BackupJob struct {
	Do   func() error
	Lock func() BackupLock
	Stop func()
}

// A BackupLock says what a backup does with its lock.
type BackupLock struct {
	Session   uint64 // that holds or wants the lock; 0 if there is none
	Recopying *Table // a large table that is being copied under the lock, because the site has rebuilt it
}

// RunBackup is Run for a backup, and also returns how long a query has waited at most.
//
// A backup gives way only if another attempt can do better. It keeps the lock for the work that each attempt has, such as
// copying the MyISAM tables. Otherwise a site with such tables would never get a backup.
func (g Guard) RunBackup(ctx context.Context, job BackupJob) (longest time.Duration, err error) {
	var waiters queue
	check := func() error {
		if err := waiters.update(ctx, g, waitingForBackup); err != nil {
			return fmt.Errorf("watch the site's queries: %w", err)
		}

		lock := job.Lock()
		if lock.Session == 0 {
			return nil
		}

		siteWait := waiters.longestWait(func(id uint64) bool { return id != lock.Session })
		backupWait := waiters.longestWait(func(id uint64) bool { return id == lock.Session })
		longest = max(longest, siteWait)

		switch {
		case siteWait < MaxWait:
			return nil
		case lock.Recopying != nil:
			return &ConflictError{Tables: []Table{*lock.Recopying}}
		case backupWait >= MaxWait/2: // The backup waits for a long statement, and the site queues behind the backup.
			return &ConflictError{}
		default:
			return nil
		}
	}

	err = run(ctx, job.Do, job.Stop, check)
	return longest, err
}
