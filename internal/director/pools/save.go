package pools

import (
	"context"
	"time"
)

// A saver tracks the background write of the state file. Writing outside the loop keeps a stalled
// disk from delaying the removal of a failed server.
type saver struct {
	done        chan error // receives the result of each write
	writing     bool
	waiting     []chan struct{} // closed when the current write ends, even if it fails
	waitingNext []chan struct{} // waiters whose changes need the next write
}

// saveTimeout is how long a request to change an override waits for the state file to be written.
const saveTimeout = 5 * time.Second

// save starts a background write of the state file, unless nothing has changed or a write is in progress. A failure is
// logged once and stops nothing.
func (d *Director) save() {
	if !d.unsaved || d.saver.writing {
		return
	}

	// Only the loop may read the state, so it is encoded here. An error takes the same path as a failed write.
	text, err := d.marshalState()
	d.unsaved = false

	d.saver.writing = true
	d.saver.waiting = append(d.saver.waiting, d.saver.waitingNext...)
	d.saver.waitingNext = nil

	go func() {
		if err == nil {
			err = d.options.Store.write(text)
		}
		d.saver.done <- err
	}()
}

// finishSave handles the result of a write and releases its waiters. A failed write is retried at the next tick.
func (d *Director) finishSave(err error) {
	switch {
	case err != nil && d.saveErr == nil:
		d.host.Log.Error("can't write the state file: after a restart, new overrides and check results are lost",
			"error", err)
	case err == nil && d.saveErr != nil:
		d.host.Log.Info("the state file is written again")
	}

	d.saver.writing = false
	d.saveErr = err
	if err != nil {
		d.unsaved = true
	}

	for _, waiter := range d.saver.waiting {
		close(waiter)
	}
	d.saver.waiting = nil

	if len(d.saver.waitingNext) > 0 && err == nil {
		d.save()
	}
}

// saveNow writes the state file and waits for the result. It is for shutdown, when the loop no longer reads saver.done.
func (d *Director) saveNow() {
	if d.saver.writing {
		d.finishSave(<-d.saver.done)
	}

	d.unsaved = true
	d.save()

	if d.saver.writing {
		d.finishSave(<-d.saver.done)
	}
}

// waitSaved waits until the current state has been written or the write has failed, for at most saveTimeout.
func (d *Director) waitSaved(ctx context.Context) {
	saved := make(chan struct{})
	err := d.do(ctx, func() {
		switch {
		case d.saver.writing && d.unsaved:
			// The write in progress lacks the latest changes.
			d.saver.waitingNext = append(d.saver.waitingNext, saved)
		case d.saver.writing:
			d.saver.waiting = append(d.saver.waiting, saved)
		default:
			close(saved)
		}
	})
	if err != nil {
		return
	}

	timer := time.NewTimer(saveTimeout)
	defer timer.Stop()

	select {
	case <-saved:
	case <-timer.C:
	case <-ctx.Done():
	case <-d.done:
	}
}
