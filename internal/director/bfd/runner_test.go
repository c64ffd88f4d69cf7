package bfd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
)

// A segment is a fake network that delivers datagrams without delay, unless it is cut.
type segment struct {
	mu      sync.Mutex
	ears    map[netip.AddrPort]*fakeEar
	cut     bool
	hops    int  // that each datagram passes
	missing bool // the hosts lack their source addresses
	events  []string
	begin   time.Time
}

type fakeEar struct {
	queue  chan *Datagram
	closed chan struct{}
}

func (e *fakeEar) Receive() (*Datagram, error) {
	select {
	case d := <-e.queue:
		return d, nil
	case <-e.closed:
		return nil, net.ErrClosed
	}
}

func (e *fakeEar) Close() error {
	close(e.closed)
	return nil
}

type fakeMouth struct {
	*segment
	from netip.Addr
	s    Session
}

func (m *fakeMouth) Close() error { return nil }

func (m *fakeMouth) Write(b []byte) (int, error) {
	m.mu.Lock()
	defer m.mu.Unlock()

	if to := m.ears[netip.AddrPortFrom(m.s.Neighbour, m.s.port())]; to != nil && !m.cut {
		to.queue <- &Datagram{At: time.Now(), Source: m.from, Destination: m.s.Neighbour, TTL: m.s.TTL - m.hops, Payload: slices.Clone(b)}
	}

	return len(b), nil
}

// host returns a Runner on the segment, which runs until stop is called.
func (s *segment) host(address netip.Addr) (r *Runner, stop func()) {
	note := func(name, text string) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.events = append(s.events, name+" "+text)
	}

	r = NewRunner(Options{
		Listen: func(at netip.AddrPort) (Listener, error) {
			s.mu.Lock()
			defer s.mu.Unlock()

			at = netip.AddrPortFrom(address, at.Port())
			s.ears[at] = &fakeEar{make(chan *Datagram, 100), make(chan struct{})}
			return s.ears[at], nil
		},
		Dial: func(x *Session) (io.WriteCloser, error) {
			s.mu.Lock()
			defer s.mu.Unlock()

			if s.missing {
				return nil, errors.New("no such address")
			}

			return &fakeMouth{s, address, *x}, nil
		},
		OnChange: func(c Change) { note(c.Name, fmt.Sprintf("%s (%s)", c.To, c.Why)) },
		Log:      note,
	})

	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { r.Run(ctx) })

	return r, func() {
		cancel()
		running.Wait()
	}
}

var west, east = netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.2")

func to(neighbour netip.Addr, name string) Session {
	return Session{Name: name, Neighbour: neighbour, TTL: 255, MinTTL: 255, Settings: fast}
}

// TestNoSource: a session can't start while its source address is missing, and its neighbour counts
// as lost after the usual time.
func TestNoSource(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &segment{ears: map[netip.AddrPort]*fakeEar{}, begin: time.Now(), missing: true}
		a, stopA := s.host(west)
		b, stopB := s.host(east)
		b.Set([]Session{to(west, "b")})
		a.Set([]Session{to(east, "a")})
		time.Sleep(3500 * time.Millisecond)
		synctest.Wait()

		want := []string{"a Down (no packet in time)", "a can't start: no such address", "b Down (no packet in time)", "b can't start: no such address"}

		s.mu.Lock()
		slices.Sort(s.events)
		if diff := cmp.Diff(want, s.events); diff != "" {
			t.Errorf("without addresses (-want +got):\n%s", diff)
		}

		s.missing = false
		s.mu.Unlock()

		time.Sleep(4 * time.Second)
		if got := a.Status()[0]; got.State != Up || got.Fault != "" {
			t.Errorf("with addresses it is %s, %q", got.State, got.Fault)
		}

		stopA()
		stopB()
	})
}

// TestRunners runs two hosts through a link failure, a reload, and the shutdown of one.
func TestRunners(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &segment{ears: map[netip.AddrPort]*fakeEar{}, begin: time.Now()}
		a, stopA := s.host(west)
		b, stopB := s.host(east)
		at := func(seconds int) { time.Sleep(time.Until(s.begin.Add(time.Duration(seconds) * time.Second))) }

		expect := func(what string, want ...string) {
			t.Helper()

			synctest.Wait()

			s.mu.Lock()
			defer s.mu.Unlock()

			var got []string
			for _, e := range s.events {
				if !strings.Contains(e, " Init ") { // which side passes through Init is random
					got = append(got, e)
				}
			}

			slices.Sort(got)
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("%s (-want +got):\n%s", what, diff)
			}

			s.events = nil
		}

		a.Set([]Session{to(east, "a")})
		b.Set([]Session{to(west, "b")})
		at(2)
		expect("both begin", "a Up (none)", "b Up (none)")

		s.mu.Lock()
		s.cut = true
		s.mu.Unlock()

		time.Sleep(190 * time.Millisecond)
		expect("cut for less than the detection time")
		time.Sleep(111 * time.Millisecond)
		expect("cut", "a Down (no packet in time)", "b Down (no packet in time)")

		s.mu.Lock()
		s.cut = false
		s.mu.Unlock()

		at(5)
		expect("together again", "a Up (none)", "b Up (none)")

		slower := to(east, "a")
		slower.MinTx = 500 * time.Millisecond
		slower.MinRx = 500 * time.Millisecond
		a.Set([]Session{slower})
		at(10)
		expect("slower after a reload, without a fall")

		got := b.Status()[0]
		if got.Interval != 500*time.Millisecond || got.Detection != 1500*time.Millisecond || !got.Reached {
			t.Errorf("the neighbour goes on with %v, detection %v", got.Interval, got.Detection)
		}

		s.mu.Lock()
		s.hops = 1
		s.mu.Unlock()

		at(12)
		expect("from farther away than it may be", "a Down (no packet in time)", "a packet from 192.0.2.2 refused: TTL 254, expected 255 at least: it came over too many hops, or is forged",
			"b Down (no packet in time)", "b packet from 192.0.2.1 refused: TTL 254, expected 255 at least: it came over too many hops, or is forged")

		s.mu.Lock()
		s.hops = 0
		s.mu.Unlock()

		at(16)
		expect("as near as before", "a Up (none)", "b Up (none)")
		b.Set(nil)
		at(18)
		expect("one has no session any more", "a Down (no packet in time)", "b AdminDown (shut down by hand)")
		stopA()
		stopB()
	})
}

// TestMultihop: a multihop session has a port of its own, so it comes up only with another multihop session.
func TestMultihop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &segment{ears: map[netip.AddrPort]*fakeEar{}, begin: time.Now(), hops: 2}
		a, stopA := s.host(west)
		b, stopB := s.host(east)
		defer stopA()
		defer stopB()

		ours, theirs := to(east, "a"), to(west, "b")
		ours.MinTTL = 250
		theirs.MinTTL = 250
		ours.Multihop = true
		if got := ours.listenAddress().String(); got != "0.0.0.0:4784" {
			t.Errorf("it listens on %s", got)
		}

		a.Set([]Session{ours})

		for _, theirs.Multihop = range []bool{false, true} {
			b.Set([]Session{theirs})
			time.Sleep(5 * time.Second)
			if got := a.Status()[0].State; (got == Up) != theirs.Multihop {
				t.Errorf("the neighbour has multihop %v, and the session is %s", theirs.Multihop, got)
			}
		}
	})
}
