package filesync

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/agent/filesync/replica"
	"github.com/drover-lvs/drover/internal/text/progress"
)

// Pauses between connection attempts double from shortestPause to longestPause. Failures raise an event after
// alarmAfter. After a refused login, remote.Dialer adds longer pauses, which all trees share.
const (
	shortestPause = 100 * time.Millisecond
	longestPause  = 5 * time.Second
	alarmAfter    = 10 * time.Second
)

// A link sends one tree to one server. Each link has its own queue and connection, so a slow server delays no other.
type link struct {
	Server
	tree   *tree
	wake   chan struct{} // there is something to send
	redial chan struct{} // end the pause after an error
	seat   seat          // admits one delivering session from the peer at a time
	meter  progress.Meter

	mu        sync.Mutex // protects what follows
	queue     map[string]bool
	sending   int               // names that have left the queue and have not arrived
	takes     int               // how often the queue was emptied
	failed    map[string]string // names to try again, with the reason
	connected bool
	canary    time.Time     // send time of the newest canary (see watch.SendCanary) whose changes are queued
	arrived   time.Time     // send time of the newest canary whose changes have reached the peer
	took      time.Duration // how long those changes took to arrive
	sent      int64         // bytes
	theirs    replica.Status
	view      ServerStatus // how the other server sees us
	viewAt    time.Time
	progress  peerProgress

	asked, answered int   // counts of the requested and the finished full passes
	err             error // of the last round or connection
	lastErr         string
	lastErrAt       time.Time
	goodAt          time.Time
	alarmed         bool
}

func newLink(t *tree, s Server) *link {
	return &link{
		Server:  s,
		tree:    t,
		wake:    make(chan struct{}, 1),
		redial:  make(chan struct{}, 1),
		queue:   map[string]bool{},
		failed:  map[string]string{},
		arrived: time.Now(),
		goodAt:  time.Now(),
		viewAt:  time.Now(),
	}
}

func (l *link) update(change func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	change()
}

func (l *link) add(paths []string) {
	l.update(func() {
		for _, name := range paths {
			l.queue[name] = true
		}
	})
	signal(l.wake)
}

// run keeps a session to the peer open until ctx ends. It reconnects with backoff.
func (l *link) run(ctx context.Context) {
	for pause := shortestPause; ; pause *= 2 {
		var asked int
		l.update(func() { asked = l.asked })
		s := &sender{link: l}
		err := s.run(ctx)

		if ctx.Err() != nil {
			return
		}

		l.update(func() {
			l.connected = false
			if s.rounds > 0 && l.asked > l.answered {
				signal(l.redial) // a caller waits for a pass, and a new session may work
			}
		})

		l.report(asked, err)
		pause = min(pause, longestPause)
		if s.rounds > 0 {
			pause = shortestPause
		}

		wait(ctx, l.redial, pause)
	}
}

// retry ends the pause after an error, because its cause may be gone.
func (l *link) retry() {
	l.tree.dialer.Retry(l.Address)
	signal(l.redial)
}

func wait(ctx context.Context, c <-chan struct{}, limit time.Duration) {
	select {
	case <-c:
	case <-time.After(limit):
	case <-ctx.Done():
	}
}

// report records the result of an attempt to connect to the peer, or to send it the queued changes.
// The argument asked is how many full comparisons had been requested when the attempt began; they
// count as finished. It emits the event BEHIND once failures have lasted for alarmAfter, and
// RECOVERED at the next success.
func (l *link) report(asked int, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	l.answered = max(l.answered, asked)
	l.err = err
	if err == nil {
		if l.alarmed {
			l.tree.emit("RECOVERED", slog.LevelWarn, "%s is in step again", l.Name)
		}
		l.goodAt = time.Now()
		l.alarmed = false
		return
	}

	l.lastErr = err.Error()
	l.lastErrAt = time.Now()

	if !l.alarmed && time.Since(l.goodAt) > alarmAfter {
		l.alarmed = true
		l.tree.emit("BEHIND", slog.LevelError, "%s: %v", l.Name, err)
	}
}

// pass requests a full pass, which compares all records with the peer's and sends the differences. The returned
// function reports whether the pass is done, and the link's current error.
func (l *link) pass() func() (bool, error) {
	var ticket int
	l.tree.dialer.Retry(l.Address) // first, so that an earlier refusal can't answer the request

	l.update(func() {
		l.asked++
		ticket = l.asked
	})

	signal(l.wake)
	signal(l.redial)

	return func() (done bool, err error) {
		l.update(func() {
			done = l.answered >= ticket
			err = l.err
		})
		return done, err
	}
}
