// Package logging keeps a daemon's log from blocking it, and marks each line with its level for systemd's journal.
package logging

import (
	"bytes"
	"io"
	"sync"
	"time"
)

// queueSize is how many bytes can wait for the log's reader.
const queueSize = 4 << 20

// A Queue is a writer that never blocks and never fails. It writes to its destination in the background, and drops the
// lines that don't fit or that the destination refuses.
type Queue struct {
	out    io.Writer
	onLoss func(lines int)
	done   chan struct{}

	mu      sync.Mutex // protects what follows
	added   *sync.Cond
	waiting [][]byte
	size    int // bytes that are waiting or being written
	lost    int // lines dropped since the last call of onLoss
	closed  bool
}

// NewQueue returns a Queue that writes to out. When out works again after lines were lost, the
// Queue calls onLoss, which may write to it.
func NewQueue(out io.Writer, onLoss func(lines int)) *Queue {
	q := &Queue{out: out, onLoss: onLoss, done: make(chan struct{})}
	q.added = sync.NewCond(&q.mu)
	go q.run()
	return q
}

// Write queues a line.
func (q *Queue) Write(line []byte) (int, error) {
	q.mu.Lock()
	defer q.mu.Unlock()

	if q.size+len(line) > queueSize {
		q.lost++
		return len(line), nil
	}

	q.waiting = append(q.waiting, bytes.Clone(line))
	q.size += len(line)
	q.added.Signal()

	return len(line), nil
}

func (q *Queue) run() {
	defer close(q.done)

	for {
		line, ok := q.next()
		if !ok {
			return
		}

		_, err := q.out.Write(line)
		if lost := q.finish(line, err); lost > 0 {
			q.onLoss(lost)
		}
	}
}

// next waits for a line. It returns false once the Queue is closed and empty.
func (q *Queue) next() ([]byte, bool) {
	q.mu.Lock()
	defer q.mu.Unlock()

	for len(q.waiting) == 0 {
		if q.closed {
			return nil, false
		}
		q.added.Wait()
	}

	line := q.waiting[0]
	q.waiting[0], q.waiting = nil, q.waiting[1:]
	return line, true
}

// finish records the result of a write. Once the destination has caught up, it returns how many lines were lost.
func (q *Queue) finish(line []byte, err error) (lost int) {
	q.mu.Lock()
	defer q.mu.Unlock()

	q.size -= len(line)
	if err != nil {
		q.lost++
	} else if q.size < queueSize/2 {
		lost = q.lost
		q.lost = 0
	}

	return lost
}

// Close waits up to timeout for the queued lines to be written, and reports whether the Queue is empty.
func (q *Queue) Close(timeout time.Duration) bool {
	q.mu.Lock()
	q.closed = true
	q.added.Signal()
	q.mu.Unlock()

	select {
	case <-q.done:
		return true
	case <-time.After(timeout):
		return false
	}
}
