package upstream

import (
	"context"
	"slices"
	"time"
)

// A waiter is a request in a pool's queue.
type waiter struct {
	request Request
	done    chan struct{} // closed when it has left the queue with one of the following
	server  *Server
	err     error
}

// wait queues a request until a server has room. The caller holds p.mu, and wait unlocks it.
func (p *Pool) wait(ctx context.Context, r Request) (*Server, error) {
	settings := p.Config()
	defer p.mu.Unlock()
	if p.queue.Len() >= settings.Queue {
		p.lastFull = time.Now()
		return nil, ErrFull
	}
	w := &waiter{
		request: Request{Tried: slices.Clone(r.Tried), OnlyAccepting: r.OnlyAccepting, Repeatable: r.Repeatable},
		done:    make(chan struct{}),
	}

	// Copy the strings, so that r stays on the caller's stack.
	w.request.Key = string([]byte(r.Key))
	w.request.Cookie = string([]byte(r.Cookie))
	element := p.queue.PushBack(w)
	p.mu.Unlock()

	timeout := time.NewTimer(settings.QueueTimeout)
	defer timeout.Stop()
	select {
	case <-w.done:
	case <-timeout.C:
	case <-ctx.Done():
	}

	p.mu.Lock()
	if w.server != nil || w.err != nil {
		return w.server, w.err
	}
	p.queue.Remove(element)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	p.lastFull = time.Now()
	return nil, ErrFull
}

// dispatch ends the wait of the first request that can go on, or of all that can. The caller holds p.mu.
func (p *Pool) dispatch(all bool) {
	if p.queue.Len() == 0 {
		return
	}

	now := time.Now()
	for next := p.queue.Front(); next != nil; {
		element := next
		w := next.Value.(*waiter)
		next = element.Next()

		s, err := p.take(&w.request, now)
		if err == ErrFull {
			continue
		}

		p.queue.Remove(element)
		w.server = s
		w.err = err
		close(w.done)

		if s != nil && !all {
			return
		}
	}
}
