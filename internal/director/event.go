package director

import (
	"sync"

	"github.com/drover-lvs/drover/internal/status"
)

// journalLength is how many events are kept for those who ask later.
const journalLength = 4096

// A journal keeps the last events.
type journal struct {
	mu     sync.Mutex     // protects what follows
	events []status.Event // the oldest first
	seq    uint64
	grown  chan struct{} // closed when an event has come
}

func newJournal() *journal { return &journal{grown: make(chan struct{})} }

// add numbers an event and keeps it.
func (j *journal) add(e status.Event) status.Event {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.seq++
	e.Seq = j.seq
	if len(j.events) == journalLength {
		copy(j.events, j.events[1:])
		j.events = j.events[:journalLength-1]
	}
	j.events = append(j.events, e)
	close(j.grown)
	j.grown = make(chan struct{})
	return e
}

// after gives the events that are kept after the one numbered seq, and what is closed when there are more.
func (j *journal) after(seq uint64) ([]status.Event, <-chan struct{}) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for i, e := range j.events {
		if e.Seq > seq {
			return append([]status.Event(nil), j.events[i:]...), j.grown
		}
	}
	return nil, j.grown
}
