// Package replica keeps one server's copy of a tree. It does no networking.
//
// Each name has a record, which says what the name should be. When the disk differs from the record, the server's role
// decides whether the record follows:
//
//	                           new or changed   deleted
//	origin, or a shared tree   follows          follows, if the guard agrees
//	other, in a merging tree   follows          drift
//	other                      drift            drift
//
// Drift is a local change that the record has not followed. The guard pauses deletions that exceed max_delete.
// Changed records are offered to the other servers. Drift is healed by asking them to offer the record again.
package replica

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/bbolt"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/internal/agent/filesync/watch"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/text/progress"
)

// Hooks are the callbacks through which a replica reports. They must not block, and must not call the replica.
type Hooks struct {
	Changed func(paths []string) // offer these to the other servers
	Canary  func(sent time.Time) // Changed has been called for all changes made before sent
	Emit    func(daemon.Event)
}

// A Replica is this server's copy of a tree.
type Replica struct {
	ctx        context.Context // the replica's lifetime; a caller's context could abort a scan halfway
	rules      Rules
	self       string // this server's name
	folder     string // for the state
	hooks      Hooks
	now        func() time.Time // the wall clock
	started    time.Time
	db         *bbolt.DB
	watcher    *watch.Watcher
	mountTable disk.MountTable
	status     atomic.Pointer[Status]
	expiry     atomic.Pointer[Expiry]
	meter      progress.Meter
	saving     sync.Mutex // keeps saves of the index in order; taken before mu
	writing    sync.Mutex // held from collecting rows until they are written; taken after mu

	mu sync.Mutex // protects what follows, and our work in the tree
	index
	guard
	ledger
	checks
	coming     map[string]int64 // bytes on their way, by sender
	undone     Notice
	inner      []string // the mount points in the tree
	state      state
	top        disk.Inode // of the folder that was scanned; zero: scan now
	scanned    time.Time
	generation uint64 // counts changes of the records
	resets     int    // see Status
	problem    string // why the tree can't be used
	lostAt     time.Time
	warnings   map[string]string // by the job that failed
}

// Open loads a replica's state from folder. The caller must call Run, which ends with ctx.
func Open(ctx context.Context, rules Rules, self, folder string, hooks Hooks) (_ *Replica, err error) {
	r := &Replica{
		ctx:      ctx,
		rules:    rules,
		self:     self,
		folder:   folder,
		hooks:    hooks,
		now:      time.Now,
		started:  time.Now(),
		index:    newIndex(),
		warnings: map[string]string{},
		coming:   map[string]int64{},
		checks:   checks{suspects: map[string]time.Time{}},
	}

	for _, own := range []string{folder, rules.Work} {
		if disk.Within(own, rules.Path) {
			return nil, fmt.Errorf("the agent's folder %s is inside the tree, where visitors could read it", own)
		}
	}

	if err := errors.Join(os.MkdirAll(folder, 0o700), os.MkdirAll(rules.Work, 0o700)); err != nil {
		return nil, err
	}

	if err := r.loadState(); err != nil {
		return nil, err
	}

	if r.mountTable, err = disk.OpenMountTable(); err != nil {
		return nil, err
	}

	err = r.loadIndex()
	if err == nil {
		r.watcher, err = watch.New(rules.Path, filepath.Join(folder, "canary"))
	}
	if err != nil {
		r.mountTable.Close()
		if r.db != nil {
			r.db.Close()
		}
		return nil, err
	}

	r.publish()
	return r, nil
}

// CanaryEvery is the interval between canaries. A canary is a marker that follows all earlier changes through inotify
// and the send queues, and so measures how far a peer is behind.
const CanaryEvery = time.Second

// longestWindow bounds how long changes are collected for one batch.
const longestWindow = 50 * time.Millisecond

// Run follows the changes in the tree until the replica's context ends, and then closes the replica.
func (r *Replica) Run() {
	var chores sync.WaitGroup
	chores.Go(func() { r.every(CanaryEvery, r.watcher.SendCanary) })
	chores.Go(func() { r.every(time.Second, r.saveIndex) })
	chores.Go(func() { r.every(time.Minute, r.age) })

	chores.Go(func() {
		r.emptyTrash() // reads the conflicts of before a restart
		r.every(min(time.Minute, max(r.rules.Trash, time.Second)), r.emptyTrash)
	})

	for r.ctx.Err() == nil {
		begin := time.Now()
		pause := time.Second
		_ = r.visit(func(v *visit) error { // the status shows the problem
			v.follow()
			pause = min(pause, v.review())
			return nil
		})

		next := time.After(pause)
		time.Sleep(min(4*time.Since(begin), longestWindow)) // the window grows with the work

		select {
		case <-r.watcher.Ready:
		case <-next:
		case <-r.ctx.Done():
		}
	}

	chores.Wait()
	r.saveIndex() // waits for the last visit
	r.noteCleanStop()
	r.close()
}

func (r *Replica) close() {
	r.watcher.Close()
	r.mountTable.Close()
	r.db.Close()
}

func (r *Replica) every(interval time.Duration, do func()) {
	ticks := time.NewTicker(interval)
	defer ticks.Stop()

	for {
		select {
		case <-ticks.C:
			do()
		case <-r.ctx.Done():
			return
		}
	}
}
