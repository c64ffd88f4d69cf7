package monitor

import (
	"context"
	"sync"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// mostReaders is the maximum number of API clients that can read GET /v1/stream at once.
const mostReaders = 256

// A feed hands the newest message of GET /v1/stream to all its clients. It has no queues, so a slow
// client costs the others nothing.
type feed struct {
	wake chan struct{} // signals that a reader is waiting for the first frame
	view *View         // the view of the newest frame; only Monitor.Run uses it

	mu      sync.Mutex // protects what follows
	readers int
	seq     uint64
	newest  *frame        // nil while there are no readers
	grown   chan struct{} // closed when there is a newer frame
}

// A frame is one numbered message of the stream, in two forms: a full snapshot for new clients, and an update for the
// clients that received the previous frame.
type frame struct {
	seq              uint64
	snapshot, update *encoded
}

func newFeed() *feed { return &feed{wake: make(chan struct{}, 1), grown: make(chan struct{})} }

// join registers an API client as a reader of the stream. It returns false if there are mostReaders already.
func (f *feed) join() bool {
	f.mu.Lock()
	defer f.mu.Unlock()

	if f.readers == mostReaders {
		return false
	}

	f.readers++
	if f.readers == 1 && f.newest == nil {
		select {
		case f.wake <- struct{}{}:
		default:
		}
	}

	return true
}

func (f *feed) leave() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.readers--
}

// watched reports whether any client is reading the stream. If none is, it discards the cached last message (the newest
// frame), which would grow stale.
func (f *feed) watched() bool {
	f.mu.Lock()
	defer f.mu.Unlock()

	if f.readers == 0 {
		f.newest = nil
		f.view = nil
	}

	return f.readers > 0
}

// publish sends the current status and traffic (view) to the stream's clients. A client that needs
// a full snapshot gets it with the recent events; the others get a patch with only the new events
// (news). The caller must not modify the view afterwards.
func (f *feed) publish(view *View, recent, news []status.Event) {
	next := &frame{snapshot: encode("snapshot", &Message{View: view, Events: recent})}
	next.update = next.snapshot
	if f.view != nil {
		next.update = encode("update", &Message{Patch: patchOf(f.view, view), Events: news})
	}
	f.view = view

	f.mu.Lock()
	defer f.mu.Unlock()
	f.seq++
	next.seq = f.seq
	f.newest = next
	close(f.grown)
	f.grown = make(chan struct{})
}

// next waits until the stream has a message with a number after seq, and returns the newest one
// with its number. A new client passes 0. A client that has missed a message gets a full snapshot
// instead of an update. The message is nil when ctx ends.
func (f *feed) next(ctx context.Context, seq uint64) (*encoded, uint64) {
	for {
		f.mu.Lock()
		newest := f.newest
		grown := f.grown
		f.mu.Unlock()

		switch {
		case newest == nil || newest.seq == seq:
		case newest.seq == seq+1:
			return newest.update, newest.seq
		default:
			return newest.snapshot, newest.seq
		}

		select {
		case <-grown:
		case <-ctx.Done():
			return nil, seq
		}
	}
}
