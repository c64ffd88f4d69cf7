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
	wake chan struct{}

	mu           sync.Mutex
	last         server    // without a session
	pendingSince time.Time // when the oldest unanswered question was sent; zero if there is none
}

func newMonitor(m Member) *monitor {
	return &monitor{wake: make(chan struct{}, 1), last: server{State: topology.State{Member: m, Err: errNotConnected}}}
}

// run samples the server until ctx ends. It calls changed after each sample.
func (m *monitor) run(ctx context.Context, c *Cluster, changed func()) {
	s := newServer(m.last.Member)
	defer s.markDown(errNotConnected)

	for ctx.Err() == nil {
		m.set(func() { m.pendingSince = time.Now() })
		c.probe(ctx, s)

		m.set(func() {
			m.last = server{State: topology.State{Member: s.Member, Facts: s.Facts, Err: s.Err}}
			m.pendingSince = time.Time{}
		})

		changed()
		m.waitForNextSample(ctx, s, s.Err == nil && s.Member == c.self.Member)
	}
}

// waitForNextSample waits until the next sample is due. With ping, it returns as soon as the server's session fails.
func (m *monitor) waitForNextSample(ctx context.Context, s *server, ping bool) {
	for due := time.After(sampleEvery); ; {
		var pings <-chan time.Time
		if ping {
			pings = sleep.Tick(pingEvery)
		}

		select {
		case <-pings:
			m.set(func() { m.pendingSince = time.Now() })
			if s.Ping(ctx) == nil {
				m.set(func() { m.pendingSince = time.Time{} })
				continue
			}
		case <-due:
		case <-m.wake:
		case <-ctx.Done():
		}

		return
	}
}

func (m *monitor) set(change func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	change()
}

// sample returns the server's last known state.
func (m *monitor) sample() *server {
	m.mu.Lock()
	defer m.mu.Unlock()

	if !m.pendingSince.IsZero() && time.Since(m.pendingSince) > silentAfter {
		m.last = server{State: topology.State{Member: m.last.Member, Err: context.DeadlineExceeded}}
	}

	return new(m.last)
}

// signal signals a channel with a buffer of one, without blocking.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
