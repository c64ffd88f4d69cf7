package front

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

// A lifetime is a request's context. It costs nothing until Done is called.
type lifetime struct {
	watch    func() // starts to detect that the client leaves; nil if that is always detected
	canceled atomic.Bool

	mu          sync.Mutex // guards the fields below
	inner       context.Context
	cancelInner context.CancelFunc
}

func (l *lifetime) Deadline() (time.Time, bool) { return time.Time{}, false }

func (l *lifetime) Err() error {
	if l.canceled.Load() {
		return context.Canceled
	}
	return nil
}

func (l *lifetime) Done() <-chan struct{} {
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.inner == nil {
		l.inner, l.cancelInner = context.WithCancel(context.Background())
		if l.canceled.Load() {
			l.cancelInner()
		} else if l.watch != nil {
			l.watch()
		}
	}

	return l.inner.Done()
}

// Value lets package context find the inner context, so that a derived context needs no goroutine.
func (l *lifetime) Value(key any) any {
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.inner == nil {
		return nil
	}

	return l.inner.Value(key)
}

// cancel ends the context. It sets the flag first, so that Err is not nil once Done is closed.
func (l *lifetime) cancel() {
	l.canceled.Store(true)

	l.mu.Lock()
	defer l.mu.Unlock()

	if l.inner != nil {
		l.cancelInner()
	}
}

// reset prepares for the next request.
func (l *lifetime) reset() {
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.inner != nil {
		l.cancelInner()
		l.inner = nil
		l.cancelInner = nil
	}

	l.canceled.Store(false)
}
