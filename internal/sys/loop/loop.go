// Package loop runs a protocol's timers, packets and requests on one goroutine, which owns the protocol's state.
package loop

import (
	"context"
	"errors"
	"net"
	"time"
)

const (
	queueSize  = 1024
	idleSleep  = time.Hour            // how long Run sleeps when no timer is running
	briefPause = 2 * time.Millisecond // for the readers after a stall, and after a failed read
)

// A Loop passes packets of type P and expired timers to its Handlers, one at a time.
type Loop[P any] struct {
	stall    time.Duration
	requests chan func()
	packets  chan P
	done     chan struct{}
}

// Handlers are the functions that Run calls. None of them may block.
type Handlers[P any] struct {
	Due     func() time.Time // when to call Tick next; zero if no timer is running
	Receive func(P)
	Tick    func(now time.Time)
}

// New returns a Loop. If a timer fires late by more than the duration stall, the Loop assumes that the process was
// stalled. It then gives the Read goroutines a moment to deliver the packets that arrived meanwhile, and handles those
// before any timeout.
func New[P any](stall time.Duration) *Loop[P] {
	return &Loop[P]{
		stall:    stall,
		requests: make(chan func()),
		packets:  make(chan P, queueSize),
		done:     make(chan struct{}),
	}
}

// Run calls the handlers, and the functions passed to Do, until ctx ends.
func (l *Loop[P]) Run(ctx context.Context, h Handlers[P]) {
	defer close(l.done)

	timer := time.NewTimer(0)
	defer timer.Stop()

	for {
		due := Earlier(h.Due(), time.Now().Add(idleSleep))
		timer.Reset(time.Until(due))

		select {
		case <-ctx.Done():
			return

		case f := <-l.requests:
			f()

		case p := <-l.packets:
			h.Receive(p)

		case <-timer.C:
			if time.Since(due) > l.stall {
				time.Sleep(briefPause)
			}

			for range len(l.packets) {
				h.Receive(<-l.packets)
			}

			h.Tick(time.Now())
		}
	}
}

// Do runs f on Run's goroutine and waits for it to finish. Once Run has returned, it does nothing.
func (l *Loop[P]) Do(f func()) {
	finished := make(chan struct{})
	select {
	case l.requests <- func() { defer close(finished); f() }:
		<-finished
	case <-l.done:
	}
}

// Read calls the function receive repeatedly, and passes each packet to Run's goroutine, until it
// gets net.ErrClosed. After any other error it tries again, because an interface that is down may
// come back.
func (l *Loop[P]) Read(receive func() (P, error)) {
	for {
		p, err := receive()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			time.Sleep(briefPause)
			continue
		}

		select {
		case l.packets <- p:
		case <-l.done:
			return
		}
	}
}

// Earlier returns the earlier of two deadlines. The zero time means none.
func Earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}
