package traffic

import (
	"bytes"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/forward"
)

const (
	mostQueued   = 4 << 20               // bytes that wait for the disk; further lines are dropped
	gatherFor    = 20 * time.Millisecond // so that one write takes many lines
	closeTimeout = 2 * time.Second       // for a disk or a pipe that hangs
)

var errSlow = errors.New("the disk or the reader is too slow")

// A Log is a proxy's access log. The zero value logs nothing. Any goroutine may call its methods.
type Log struct {
	current atomic.Pointer[queue]

	mu     sync.Mutex // protects status
	status LogStatus
}

// A LogStatus counts the lines that the access log has lost.
type LogStatus struct {
	Lost     uint64    `json:"lost_lines"`
	LastLost time.Time `json:"last_lost,omitzero"`
	Reason   string    `json:"reason,omitempty"` // why the last line was lost
}

// A queue holds the lines for one File, and has a goroutine that writes them.
type queue struct {
	log          *Log
	file         *File
	wake         chan struct{}
	closing, end chan struct{}

	mu     sync.Mutex // protects what follows
	lines  []byte
	closed bool
}

// Set sends the next lines to f, or nowhere if f is nil. It writes what is queued for the previous
// File, and closes that.
func (l *Log) Set(f *File) {
	var next *queue
	if f != nil {
		next = &queue{
			log:     l,
			file:    f,
			wake:    make(chan struct{}, 1),
			closing: make(chan struct{}),
			end:     make(chan struct{}),
		}

		go next.run()
	}

	if old := l.current.Swap(next); old != nil {
		old.close()
	}
}

// Observe queues the line of a finished request. If the queue is full, it counts the line as lost.
func (l *Log) Observe(r *forward.Record) {
	if r.Site != nil && r.Site.Unlogged {
		return
	}

	for q := l.current.Load(); q != nil; q = l.current.Load() {
		var space [1024]byte
		var line []byte
		switch {
		case q.file.format.parts != nil:
			line = q.file.format.appendLine(space[:0], r)
		case q.file.settings.JSON:
			line = appendJSON(space[:0], r)
		default:
			line = appendCombined(space[:0], r)
		}

		if q.add(line) {
			return
		}
	}
}

// Status returns what the log has lost since the process started.
func (l *Log) Status() LogStatus {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.status
}

func (l *Log) lose(lines []byte, reason error) {
	if len(lines) == 0 {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.status = LogStatus{l.status.Lost + uint64(bytes.Count(lines, []byte{'\n'})), time.Now(), reason.Error()}
}

// add returns false if another queue has replaced q.
func (q *queue) add(line []byte) bool {
	q.mu.Lock()
	defer q.mu.Unlock()

	switch {
	case q.closed:
		return false
	case len(q.lines)+len(line) > mostQueued:
		q.log.lose(line, errSlow)
		return true
	case len(q.lines) == 0:
		select {
		case q.wake <- struct{}{}:
		default:
		}
	}

	q.lines = append(q.lines, line...)
	return true
}

// take returns the queued lines, and replaces the queue's buffer.
func (q *queue) take(spare []byte) (lines []byte, closed bool) {
	q.mu.Lock()
	defer q.mu.Unlock()

	lines = q.lines
	q.lines = spare[:0]
	return lines, q.closed
}

func (q *queue) run() {
	defer close(q.end)
	defer q.file.Close()

	var lines []byte
	for closed := false; !closed; {
		select {
		case <-q.wake:
			time.Sleep(gatherFor)
		case <-q.closing:
		}

		lines, closed = q.take(lines)
		if len(lines) > 0 {
			if n, err := q.file.write(lines); err != nil {
				q.log.lose(lines[n:], err)
			}
		}
	}
}

func (q *queue) close() {
	q.mu.Lock()
	q.closed = true
	q.mu.Unlock()

	close(q.closing)

	select {
	case <-q.end:
	case <-time.After(closeTimeout):
		lines, _ := q.take(nil)
		q.log.lose(lines, errSlow)
	}
}
