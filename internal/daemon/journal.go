package daemon

import (
	"context"
	"sync"
)

// A journal numbers events from 1, and keeps the last ones.
type journal[E any] struct {
	length int

	mu     sync.Mutex    // protects what follows
	events []E           // the oldest first
	seq    uint64        // of the newest event
	grown  chan struct{} // closed when an event is added
}

func newJournal[E any](length int) *journal[E] {
	return &journal[E]{length: length, grown: make(chan struct{})}
}

// add stores a new event, and drops the oldest if the journal is full. It gets the event by calling
// the given function with the next sequence number.
func (j *journal[E]) add(numbered func(seq uint64) E) {
	j.mu.Lock()
	defer j.mu.Unlock()

	j.seq++
	if len(j.events) == j.length {
		j.events = j.events[1:]
	}

	j.events = append(j.events, numbered(j.seq))
	close(j.grown)
	j.grown = make(chan struct{})
}

func (j *journal[E]) after(seq uint64) ([]E, <-chan struct{}) {
	j.mu.Lock()
	defer j.mu.Unlock()

	newer := int(min(j.seq-min(seq, j.seq), uint64(len(j.events))))
	return append([]E{}, j.events[len(j.events)-newer:]...), j.grown
}

// read returns the events after seq. With wait, it blocks until there is one or ctx ends.
func (j *journal[E]) read(ctx context.Context, seq uint64, wait bool) []E {
	for {
		events, grown := j.after(seq)
		if len(events) > 0 || !wait {
			return events
		}

		select {
		case <-grown:
		case <-ctx.Done():
			return events
		}
	}
}
