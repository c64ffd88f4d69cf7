package vrrp

import (
	"context"
	"fmt"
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

// A segment is a fake network that delivers datagrams without delay.
type segment struct {
	mu   sync.Mutex
	ends []*end
	news []string
}

// An end is a host's Conn on a segment.
type end struct {
	*segment
	address netip.Addr
	queue   chan *Datagram
	cut     bool
	deaf    bool // it sends, but receives nothing
	closed  chan struct{}
}

func (s *segment) end(address netip.Addr) *end {
	e := &end{segment: s, address: address, queue: make(chan *Datagram, 100), closed: make(chan struct{})}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ends = append(s.ends, e)
	return e
}

func (e *end) Join(netip.Addr) error { return nil }

func (e *end) Send(payload []byte, source, to netip.Addr) error {
	e.mu.Lock()
	defer e.mu.Unlock()

	for _, other := range e.ends {
		if other != e && !e.cut && !other.cut && !other.deaf && (to.IsMulticast() || to == other.address) {
			select {
			case other.queue <- &Datagram{At: time.Now(), Source: source, Destination: to, TTL: 255, Payload: slices.Clone(payload)}:
			default:
			}
		}
	}

	return nil
}

func (e *end) Receive() (*Datagram, error) {
	select {
	case d := <-e.queue:
		return d, nil
	case <-e.closed:
		return nil, net.ErrClosed
	}
}

func (e *end) Close() error {
	close(e.closed)
	return nil
}

// A host is a Runner on a segment, with a record of what it reported.
type host struct {
	*Runner
	end    *end
	stop   func()
	name   string
	events *[]string
}

func newHost(s *segment, name string, n byte, begin time.Time, events *[]string) *host {
	h := &host{name: name, events: events, end: s.end(netip.AddrFrom4([4]byte{192, 0, 2, n}))}
	note := func(format string, args ...any) {
		s.mu.Lock()
		defer s.mu.Unlock()
		*events = append(*events, fmt.Sprintf("%d %s ", time.Since(begin).Milliseconds(), name)+fmt.Sprintf(format, args...))
	}

	h.Runner = NewRunner(Options{
		Open:       func(SocketKey) (Conn, error) { return h.end, nil },
		SetOwned:   func(map[string]bool) {},
		Reannounce: func(name string) { note("%s again", name) },
		OnChange: func(c Change) {
			switch {
			case c.Notice == Unchanged:
				note("%s still %s", c.Name, c.To)
			case c.Notice != "":
				s.mu.Lock()
				defer s.mu.Unlock()
				s.news = append(s.news, fmt.Sprintf("%d %s %s %d %s", time.Since(begin).Milliseconds(), name, c.Notice, c.Priority, c.Why))
			case c.Deleted:
				note("%s deleted", c.Name)
			case c.Alarm == nil:
				note("%s %s", c.Name, c.To)
			case c.Alarm.Over:
				note("%s over: %s", c.Name, c.Alarm.Problem)
			default:
				note("%s %s: %s; %s", c.Name, c.Alarm.Problem, c.Alarm.What, c.Alarm.Advice)
			}
		},
		Log: func(_, text string) { note("%s", text) },
	})

	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		h.Run(ctx)
		close(ended)
	}()

	h.stop = func() {
		cancel()
		<-ended
	}

	return h
}

func (h *host) set(instances ...Instance) {
	h.Set(instances, Inputs{Links: map[string]Link{"eth0": {Up: true, IPv4: h.end.address}}})
}

func (h *host) track(priority int, faults ...string) {
	h.Update(Inputs{Tracked: map[string]Tracked{"VI_1": {Priority: priority, Faults: faults}}})
}

func instance(priority int) Instance {
	return Instance{
		Name: "VI_1", Interface: "eth0", Group: addr("224.0.0.18"),
		Settings: Settings{Version: 2, Priority: priority, Interval: time.Second, DownAdverts: 3},
		Expected: Expected{VRID: 51, Addresses: []netip.Addr{addr("192.0.2.100")}},
	}
}

// live runs a scenario on two hosts, and compares what they reported with want.
func live(t *testing.T, want string, what func(high, low *host)) {
	t.Helper()

	synctest.Test(t, func(t *testing.T) {
		var events []string
		s := &segment{}
		begin := time.Now()
		high := newHost(s, "high", 1, begin, &events)
		low := newHost(s, "low", 2, begin, &events)

		high.set(instance(150))
		low.set(instance(100))
		what(high, low)

		s.mu.Lock()
		low.end.deaf = true // otherwise it would receive the other's last advert only by chance
		s.mu.Unlock()

		high.stop()
		low.stop()

		s.mu.Lock()
		defer s.mu.Unlock()

		if diff := cmp.Diff(byHost(strings.Split(strings.TrimSpace(want), "\n")), byHost(events)); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	})
}

// byHost groups events by host. Each has its time, and what two hosts report at the same time comes in any order.
func byHost(events []string) map[string][]string {
	groups := map[string][]string{}
	for _, e := range events {
		name := strings.Fields(e)[1]
		groups[name] = append(groups[name], e)
	}
	return groups
}

const elected = "0 high VI_1 BACKUP\n0 low VI_1 BACKUP\n3414 high VI_1 MASTER\n"

func TestElection(t *testing.T) {
	t.Parallel()

	t.Run("stopped", func(t *testing.T) {
		live(t, elected+"10000 high VI_1 INIT\n10609 low VI_1 MASTER\n20000 low VI_1 INIT", func(high, _ *host) {
			time.Sleep(10 * time.Second)
			high.stop()
			time.Sleep(10 * time.Second)
		})
	})

	t.Run("cut off", func(t *testing.T) {
		want := elected + "12023 low VI_1 MASTER\n" +
			"20023 high 192.0.2.2 is MASTER too, with priority 100; ours is 150\n20023 high VI_1 again\n" +
			"20023 low 192.0.2.1 is MASTER too, with priority 150; ours is 100\n20023 low VI_1 BACKUP\n" +
			"25000 high VI_1 INIT\n25000 low VI_1 INIT"

		live(t, want, func(high, _ *host) {
			time.Sleep(9 * time.Second) // the last advert was at 8414

			high.end.mu.Lock()
			high.end.cut = true
			high.end.mu.Unlock()

			time.Sleep(11 * time.Second)

			high.end.mu.Lock()
			high.end.cut = false
			high.end.mu.Unlock()

			time.Sleep(5 * time.Second)
		})
	})

	t.Run("cut off, and then heard before it hears", func(t *testing.T) {
		want := elected + "12023 low VI_1 MASTER\n" +
			"20414 low 192.0.2.1 is MASTER too, with priority 150; ours is 100\n20414 low VI_1 BACKUP\n" +
			"20414 high 192.0.2.2 is MASTER too, with priority 100; ours is 150\n20414 high VI_1 again\n" +
			"25200 high VI_1 INIT\n25200 low VI_1 INIT"

		live(t, want, func(high, low *host) {
			lower := instance(100)
			lower.HigherSend = true
			low.set(lower)
			time.Sleep(9 * time.Second)

			high.end.mu.Lock()
			high.end.cut = true
			high.end.mu.Unlock()

			time.Sleep(11200 * time.Millisecond) // low sends at 20023, high at 20414

			high.end.mu.Lock()
			high.end.cut = false
			high.end.mu.Unlock()

			time.Sleep(5 * time.Second)
		})
	})

	t.Run("interface down and up", func(t *testing.T) {
		want := elected + "10000 high VI_1 FAULT\n10609 low VI_1 MASTER\n15000 high VI_1 BACKUP\n" +
			"18414 high VI_1 MASTER\n18414 low 192.0.2.1 is MASTER too, with priority 150; ours is 100\n18414 low VI_1 BACKUP\n" +
			"20000 high VI_1 INIT\n20000 low VI_1 INIT"
		live(t, want, func(high, _ *host) {
			time.Sleep(10 * time.Second)
			high.track(150, "eth1 is down")
			time.Sleep(5 * time.Second)
			high.track(150)
			time.Sleep(5 * time.Second)
		})
	})
}

// TestNotices: a MASTER reports lower-priority adverts at most once a second, and each router reports a priority change
// once. A reload keeps the tracker weights.
func TestNotices(t *testing.T) {
	t.Parallel()

	var s *segment
	heard := "5400 high 192.0.2.3 is MASTER too, with priority 90; ours is 140\n5400 high VI_1 again\n5800 high VI_1 again\n6200 high VI_1 again\n"
	live(t, elected+heard+"9000 high VI_1 INIT\n9000 low VI_1 INIT", func(high, low *host) {
		s = high.end.segment
		for range 2 {
			high.track(140)
			high.set(instance(150))
		}

		time.Sleep(5 * time.Second)
		a := Advert{Version: 2, VRID: 51, Priority: 90, Interval: time.Second, Addresses: instance(90).Addresses}
		for range 3 {
			time.Sleep(400 * time.Millisecond)
			_ = low.end.Send(a.Marshal(addr("192.0.2.3"), addr("224.0.0.18"), true), addr("192.0.2.3"), addr("224.0.0.18")) // the segment loses nothing
		}

		time.Sleep(2800 * time.Millisecond)
	})

	want := "0 high PRIORITY 140 from 150 to 140\n5400 high RX_LOWER_PRI 140 "
	if diff := cmp.Diff(want, strings.Join(s.news, "\n")); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// TestDelayStart: no router starts before vrrp_startup_delay has passed.
func TestDelayStart(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		var events []string
		h := newHost(&segment{}, "alone", 1, time.Now(), &events)
		h.DelayStart(5 * time.Second)
		h.set(instance(150))
		time.Sleep(10 * time.Second)
		h.stop()

		want := []string{"5000 alone VI_1 BACKUP", "8414 alone VI_1 MASTER", "10000 alone VI_1 INIT"}
		if diff := cmp.Diff(want, events); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	})
}

// TestReload: a reload doesn't restart a backup's timer, whatever else it changes.
func TestReload(t *testing.T) {
	t.Parallel()

	want := elected + "11023 low VI_1 MASTER\n15000 low VI_2 INIT\n15000 low VI_1 INIT"
	want = strings.Replace(want, "3414 high", "2000 low VI_2 BACKUP\n3414 high", 1)

	second := "two are MASTER, this host and 192.0.2.2 (priority 100); its adverts are refused here: it has virtual_router_id 52, ours is 51"
	want = strings.Replace(want, "11023", "7609 high VI_1 split_brain: "+second+"\n11023", 1)
	want = strings.Replace(want, "15000", "12000 high VI_1 over: split_brain\n15000", 1)
	want = strings.Replace(want, "7609", "5609 low VI_2 MASTER\n5609 high eth0: received an advert for virtual router 52 from 192.0.2.2; this host has no such virtual router\n7609", 1)
	live(t, want, func(high, low *host) {
		second := instance(100)
		second.Name = "VI_2"
		second.VRID = 52
		time.Sleep(2 * time.Second)
		low.set(second, instance(100))
		time.Sleep(6 * time.Second)

		high.end.mu.Lock()
		high.end.cut = true
		high.end.mu.Unlock()

		for range 7 {
			time.Sleep(time.Second)
			low.set(second, instance(100))
		}

		high.loop.Do(func() { high.routers = nil }) // so that it doesn't resign when it stops
	})
}
