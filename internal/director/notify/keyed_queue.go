package notify

import (
	"context"
	"sync"
)

// queueLength is how many scripts can wait in one keyedQueue. When a director starts, each instance can queue four.
const queueLength = 16384

// maxParallelScripts is how many scripts of one keyedQueue run at once. Virtual routers and servers
// have separate queues, so that hundreds of failing servers can't delay the scripts of a takeover.
const maxParallelScripts = 64

// A keyedQueue runs jobs for the same object in order, and jobs for different objects concurrently.
type keyedQueue struct {
	name  string
	slots chan struct{} // semaphore that limits the running jobs

	mu      sync.Mutex // protects what follows
	waiting map[string][]func(context.Context)
	count   int  // waiting jobs of all objects
	dropped bool // the last job was dropped, and that was logged
}

func newKeyedQueue(name string) *keyedQueue {
	return &keyedQueue{
		name:    name,
		slots:   make(chan struct{}, maxParallelScripts),
		waiting: map[string][]func(context.Context){},
	}
}

// enqueueKeyed queues a job in t, behind the earlier jobs for the same object, such as a VRRP
// instance or a real server. It drops the job if t is full.
func (n *Notifier) enqueueKeyed(t *keyedQueue, object string, job func(context.Context)) {
	t.mu.Lock()
	defer t.mu.Unlock()

	full := t.count == queueLength
	if full && !t.dropped {
		n.log.Error("events are dropped: the receiver is too slow", "receiver", t.name, "waiting", queueLength)
	}

	t.dropped = full
	if full {
		return
	}

	jobs, busy := t.waiting[object]
	t.waiting[object] = append(jobs, job)
	t.count++

	if !busy {
		n.receivers.Go(func() { t.serve(n.ctx, object) })
	}
}

// serve runs an object's jobs until none is left.
func (t *keyedQueue) serve(ctx context.Context, object string) {
	for {
		select {
		case <-ctx.Done():
			return
		case t.slots <- struct{}{}:
		}

		job := t.next(object)
		if job != nil {
			job(ctx)
		}

		<-t.slots
		if job == nil {
			return
		}
	}
}

// next removes and returns an object's next job. If there is none, it deletes the object's entry and returns nil.
func (t *keyedQueue) next(object string) func(context.Context) {
	t.mu.Lock()
	defer t.mu.Unlock()

	jobs := t.waiting[object]
	if len(jobs) == 0 {
		delete(t.waiting, object)
		return nil
	}

	t.waiting[object] = jobs[1:]
	t.count--
	return jobs[0]
}
