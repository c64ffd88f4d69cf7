// Package slots bounds the number of client connections. At the limit it evicts idle connections, beginning with the
// address that has the most. It knows no protocol: the server says when a connection is busy.
// It also keeps the last open files of the process from clients.
package slots

import (
	"sync"
	"sync/atomic"
	"time"
)

// A Limiter hands out slots. Call SetLimit first.
type Limiter struct {
	yielding atomic.Uint64 // while a client waits, the source with the most connections; otherwise 0

	mu       sync.Mutex // protects what follows
	open     map[*Slot]bool
	limit    int
	waiting  int
	room     chan struct{} // closed when there may be room; nil if nothing waits
	lastFull time.Time
	evicted  uint64
	ranking  ranking
}

// Acquire enters a new connection once there is room for it, or its listener is closed. An eviction closes conn.
func (l *Limiter) Acquire(s *Slot, conn Conn, closed <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()

	for len(l.open) >= l.limit {
		if victim := l.nextVictim(time.Now()); victim != nil {
			l.evict(victim)
		} else if !l.wait(closed) {
			break
		}
	}

	s.conn = conn
	s.acquired = time.Now()
	l.open[s] = true
}

// evict closes a connection. It unlocks l meanwhile.
func (l *Limiter) evict(s *Slot) {
	delete(l.open, s)
	l.evicted++
	l.mu.Unlock()
	defer l.mu.Lock()
	s.conn.Close()
}

// wait unlocks l until there may be room or a victim. It reports whether the listener is still open.
func (l *Limiter) wait(closed <-chan struct{}) bool {
	if l.room == nil {
		l.room = make(chan struct{})
	}

	room := l.room
	retry := time.After(l.rankInterval())
	listening := true

	l.waiting++
	l.yielding.Store(l.ranking.heaviest)
	l.mu.Unlock()

	select {
	case <-room:
	case <-retry:
	case <-closed:
		listening = false
	}

	l.mu.Lock()
	l.waiting--
	if l.waiting == 0 {
		l.yielding.Store(0)
	}

	l.lastFull = time.Now()
	return listening
}

// MustYield reports whether a connection should end after its next response, because a client waits. Otherwise an
// address could keep all slots by never pausing for long.
func (l *Limiter) MustYield(s *Slot) bool { return l.yielding.Load() == s.source.Load() }

// Release frees a slot. It is safe to call twice.
func (l *Limiter) Release(s *Slot) {
	l.mu.Lock()
	defer l.mu.Unlock()

	delete(l.open, s)
	l.wake()
}

// SetLimit sets the number of slots.
func (l *Limiter) SetLimit(n int) {
	l.mu.Lock()
	defer l.mu.Unlock()

	l.limit = n
	if l.open == nil {
		l.open = map[*Slot]bool{}
	}

	l.wake()
}

func (l *Limiter) wake() {
	if l.room != nil {
		close(l.room)
		l.room = nil
	}
}

// A Status counts the client connections.
type Status struct {
	Open, Limit int
	LastFull    time.Time // when a client last had to wait
	Evicted     uint64
}

// Status returns the counts.
func (l *Limiter) Status(now time.Time) Status {
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.waiting > 0 {
		l.lastFull = now
	}
	if now.Sub(l.ranking.at) > rankingLifetime {
		l.ranking = ranking{} // it keeps closed connections in memory
	}

	return Status{len(l.open), l.limit, l.lastFull, l.evicted}
}
