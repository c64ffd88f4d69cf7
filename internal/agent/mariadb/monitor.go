package mariadb

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const (
	sampleEvery = 500 * time.Millisecond
	pingEvery   = 100 * time.Millisecond  // the local server, to notice its death at once
	silentAfter = 1500 * time.Millisecond // a server that leaves a question unanswered for this long counts as down
)

// A monitor reads the state of one server again and again, so that a server that hangs does not delay a decision.
type monitor struct {
	wake chan struct{} // requests a whole sample at once
	calm atomic.Bool   // the pilot allows pings in place of whole samples

	mu           sync.Mutex // guards the fields below
	last         topology.State
	pinged       bool      // most facts in last are older than its heartbeat
	pendingSince time.Time // when the unanswered request was sent; zero if there is none
}

func newMonitor(m Member) *monitor {
	return &monitor{wake: make(chan struct{}, 1), last: topology.State{Member: m, Err: errNotConnected}}
}

// run samples the server until ctx ends. It calls changed after each sample.
func (m *monitor) run(ctx context.Context, c *Cluster, changed func()) {
	s := newServer(m.last.Member)
	defer s.markDown(errNotConnected)

	isLocal := s.Member == c.self.Member
	requested := true

	for ctx.Err() == nil {
		m.setPending(time.Now())

		mayPing := !isLocal && !requested && m.calm.Load() && time.Since(s.readAt) < inspectEvery
		pinged := mayPing && s.ping(ctx)
		if !pinged {
			c.probe(ctx, s)
		}

		m.publish(s.State, pinged)
		changed()

		requested = m.waitForNextSample(ctx, s, isLocal && s.Err == nil)
	}
}

// waitForNextSample waits until the next sample is due, and reports whether the pilot has requested it. With ping, it
// returns as soon as the server's session fails.
func (m *monitor) waitForNextSample(ctx context.Context, s *server, ping bool) (requested bool) {
	due := sleep.Tick(sampleEvery)

	for {
		var pingDue <-chan time.Time
		if ping {
			pingDue = sleep.Tick(pingEvery)
		}

		select {
		case <-due:
			return false
		case <-m.wake:
			return true
		case <-ctx.Done():
			return false
		case <-pingDue:
		}

		m.setPending(time.Now())
		if err := s.Ping(ctx); err != nil {
			return false
		}
		m.setPending(time.Time{})
	}
}

func (m *monitor) setPending(since time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()

	m.pendingSince = since
}

// publish stores the answer to the pending request.
func (m *monitor) publish(state topology.State, pinged bool) {
	m.mu.Lock()
	defer m.mu.Unlock()

	m.last = state
	m.pinged = pinged
	m.pendingSince = time.Time{}
}

// sample returns the server's last known state, without a session. It also reports whether only a ping has
// confirmed that state.
func (m *monitor) sample() (s *server, pinged bool) {
	m.mu.Lock()
	defer m.mu.Unlock()

	overdue := !m.pendingSince.IsZero() && time.Since(m.pendingSince) > silentAfter
	if overdue {
		m.last = topology.State{Member: m.last.Member, Err: context.DeadlineExceeded}
		m.pinged = false
	}

	return &server{State: m.last}, m.pinged
}

// signal signals a channel with a buffer of one, without blocking.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
