package mariadb

import (
	"context"
	"sync"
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
	wake chan struct{} // requests a sample at once

	mu           sync.Mutex // guards the fields below
	last         topology.State
	pendingSince time.Time // when the unanswered request was sent; zero if there is none
}

func newMonitor(m Member) *monitor {
	return &monitor{wake: make(chan struct{}, 1), last: topology.State{Member: m, Err: errNotConnected}}
}

// run samples the server until ctx ends. It calls changed after each sample.
func (m *monitor) run(ctx context.Context, c *Cluster, changed func()) {
	s := newServer(m.last.Member)
	defer s.markDown(errNotConnected)

	for ctx.Err() == nil {
		m.setPending(time.Now())
		c.probe(ctx, s)
		m.publish(s.State)
		changed()

		ping := s.Err == nil && s.Member == c.self.Member
		m.waitForNextSample(ctx, s, ping)
	}
}

// waitForNextSample waits until the next sample is due. With ping, it returns as soon as the server's session fails.
func (m *monitor) waitForNextSample(ctx context.Context, s *server, ping bool) {
	due := time.After(sampleEvery)

	for {
		var pingDue <-chan time.Time
		if ping {
			pingDue = sleep.Tick(pingEvery)
		}

		select {
		case <-due:
			return
		case <-m.wake:
			return
		case <-ctx.Done():
			return
		case <-pingDue:
		}

		m.setPending(time.Now())
		if err := s.Ping(ctx); err != nil {
			return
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
func (m *monitor) publish(state topology.State) {
	m.mu.Lock()
	defer m.mu.Unlock()

	m.last = state
	m.pendingSince = time.Time{}
}

// sample returns the server's last known state, without a session.
func (m *monitor) sample() *server {
	m.mu.Lock()
	defer m.mu.Unlock()

	overdue := !m.pendingSince.IsZero() && time.Since(m.pendingSince) > silentAfter
	if overdue {
		m.last = topology.State{Member: m.last.Member, Err: context.DeadlineExceeded}
	}

	return &server{State: m.last}
}

// signal signals a channel with a buffer of one, without blocking.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
