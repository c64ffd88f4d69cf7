package vrrp

import (
	"context"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/test/links"
)

// member returns VI_n, which has VRID n and an address of its own.
func member(n byte, priority int, group string) Instance {
	in := instance(priority)
	in.Name = fmt.Sprintf("VI_%d", n)
	in.VRID = n
	in.SyncGroup = group
	in.Addresses = []netip.Addr{netip.AddrFrom4([4]byte{192, 0, 2, 100 + n})}
	return in
}

func (h *host) setTracked(tracked map[string]Tracked, instances ...Instance) {
	h.Set(instances, Inputs{Links: map[string]Link{"eth0": {Up: true, IPv4: h.end.address}}, Tracked: tracked})
}

// TestInputs: the transitions that trackers and reloads cause on one host, with their times in milliseconds.
func TestInputs(t *testing.T) {
	t.Parallel()

	one, two := member(1, 100, "G"), member(2, 100, "G")
	waiting := func(name string) map[string]Tracked { return map[string]Tracked{name: {Priority: 100, Waiting: true}} }
	const alone = "0 VI_1 BACKUP, 0 G BACKUP, 3609 VI_1 MASTER, 3609 G MASTER, "
	for _, c := range []struct {
		name string
		run  func(h, peer *host)
		want string
	}{
		{"an owner with a fault is never MASTER", func(h, _ *host) {
			h.setTracked(map[string]Tracked{"VI_1": {Priority: 255, Faults: []string{"dead"}}}, instance(255))
		}, "0 VI_1 FAULT"},
		{"a group of owners starts as MASTER", func(h, _ *host) {
			h.set(member(1, 255, "G"), member(2, 255, "G"))
		}, "0 VI_1 MASTER, 0 VI_2 MASTER, 0 G MASTER"},
		{"an owner leaves FAULT although its group is not ready", func(h, _ *host) {
			h.setTracked(map[string]Tracked{"VI_2": {Priority: 100, Faults: []string{"dead"}}}, member(1, 255, "G"), two)
			h.Update(Inputs{Tracked: map[string]Tracked{"VI_2": {Priority: 100}}})
		}, "0 VI_1 FAULT, 0 VI_2 FAULT, 0 G FAULT, 0 VI_1 BACKUP, 0 VI_2 BACKUP, 0 G BACKUP"},
		{"a group waits for a script's first result", func(h, _ *host) {
			h.setTracked(waiting("VI_1"), one, two)
			time.Sleep(5 * time.Second)
			h.track(100)
		}, "5000 VI_1 BACKUP, 5000 VI_2 BACKUP, 5000 G BACKUP"},
		{"a MASTER does not wait for a new script", func(h, _ *host) {
			h.set(one)
			time.Sleep(5 * time.Second)
			h.setTracked(waiting("VI_1"), one)
		}, strings.TrimSuffix(alone, ", ")},
		{"a new member joins a MASTER", func(h, _ *host) {
			h.set(one)
			time.Sleep(5 * time.Second)
			h.setTracked(waiting("VI_2"), one, two)
			time.Sleep(time.Second)
			h.Update(Inputs{Tracked: map[string]Tracked{"VI_2": {Priority: 100}}})
		}, alone + "6000 VI_2 MASTER"},
		{"a member that follows a peer takes its new group along", func(h, peer *host) {
			peer.set(member(2, 255, ""))
			h.set(one, member(2, 100, ""))
			time.Sleep(5 * time.Second)
			h.set(one, two)
		}, strings.Replace(alone, "0 G", "0 VI_2 BACKUP, 0 G", 1) + "5000 VI_1 BACKUP, 5000 G BACKUP"},
		{"a new group of MASTERs has no transition", func(h, _ *host) {
			h.set(member(1, 255, ""))
			h.set(member(1, 255, "G"))
		}, "0 VI_1 MASTER"},
		{"a new VRID deletes the router and starts another", func(h, _ *host) {
			other := instance(100)
			other.VRID++
			h.set(instance(100))
			h.set(other)
		}, "0 VI_1 BACKUP, 0 VI_1 deleted, 0 VI_1 BACKUP"},
		{"a group does not stop while its new members wait", func(h, _ *host) {
			h.set(one)
			time.Sleep(5 * time.Second)

			began := time.Now()
			h.setTracked(waiting("VI_2"), two)
			time.Sleep(time.Second)
			h.Restate(began)
			h.Update(Inputs{Tracked: map[string]Tracked{"VI_2": {Priority: 100}}})
		}, alone + "5000 VI_1 deleted, 6000 VI_2 BACKUP, 6000 G BACKUP"},
		{"a group stops after its members", func(h, _ *host) {
			h.set(one, two)
			h.stop()
		}, "0 VI_1 BACKUP, 0 VI_2 BACKUP, 0 G BACKUP, 0 VI_1 INIT, 0 VI_2 INIT, 0 G INIT"},
		{"one fault follows another", func(h, _ *host) {
			h.setTracked(map[string]Tracked{"VI_1": {Priority: 100, Faults: []string{"dead"}}}, one, two)
			h.Update(Inputs{Tracked: map[string]Tracked{"VI_1": {Priority: 100}, "VI_2": {Priority: 100, Faults: []string{"dead"}}}})
		}, "0 VI_1 FAULT, 0 VI_2 FAULT, 0 G FAULT"},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var events, others []string
				s := &segment{}
				h := newHost(s, "h", 1, time.Now(), &events)
				peer := newHost(s, "peer", 2, time.Now(), &others)
				defer h.stop()
				defer peer.stop()

				c.run(h, peer)
				time.Sleep(time.Second / 2)

				s.mu.Lock()
				defer s.mu.Unlock()

				if diff := cmp.Diff(c.want, strings.ReplaceAll(strings.Join(events, ", "), " h ", " ")); diff != "" {
					t.Errorf("(-want +got):\n%s", diff)
				}
			})
		})
	}
}

// TestFirstPriority: a weight that applies from the start is reported like a later change.
func TestFirstPriority(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		var events []string
		s := &segment{}
		h := newHost(s, "h", 1, time.Now(), &events)
		h.setTracked(map[string]Tracked{"VI_1": {Priority: 115}}, instance(100))
		h.stop()
		if diff := cmp.Diff([]string{"0 h PRIORITY 115 from 100 to 115"}, s.news); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	})
}

// TestAnnouncedSource: a unicast router announces its own address when it leaves FAULT, and a multicast one does not.
func TestAnnouncedSource(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		var got []string
		r := NewRunner(Options{
			SetOwned: func(map[string]bool) {}, OnChange: func(Change) {},
			Open:           func(SocketKey) (Conn, error) { return new(segment).end(addr("192.0.2.1")), nil },
			AnnounceSource: func(device string, source netip.Addr) { got = append(got, device+" "+source.String()) },
		})

		go r.Run(t.Context())
		unicast := member(1, 100, "")
		unicast.Peers = []Peer{{Addr: addr("192.0.2.2")}}
		r.Set([]Instance{unicast, member(2, 100, "")}, Inputs{Links: map[string]Link{"eth0": {Index: 2, Reason: "is down"}}})
		r.Update(Inputs{Links: map[string]Link{"eth0": {Index: 2, Up: true, IPv4: addr("192.0.2.1")}}})
		if diff := cmp.Diff([]string{"eth0 192.0.2.1"}, got); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	})
}

// TestRecreatedInterface: a socket is bound to an interface's index, so a new interface of the same
// name needs a new one.
func TestRecreatedInterface(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		var opened []int
		r := NewRunner(Options{SetOwned: func(map[string]bool) {}, OnChange: func(Change) {}, Open: func(key SocketKey) (Conn, error) {
			opened = append(opened, key.Index)
			return new(segment).end(addr("192.0.2.1")), nil
		}})

		go r.Run(t.Context())
		r.Set([]Instance{instance(100)}, Inputs{Links: map[string]Link{"eth0": {Index: 2, Up: true, IPv4: addr("192.0.2.1")}}})
		r.Update(Inputs{Links: map[string]Link{"eth0": {Index: 7, Up: true, IPv4: addr("192.0.2.1")}}})
		if diff := cmp.Diff([]int{2, 7}, opened); diff != "" {
			t.Errorf("sockets opened (-want +got):\n%s", diff)
		}
	})
}

// TestWithoutInterface: two unicast routers that name no interface hear each other by real sockets.
func TestWithoutInterface(t *testing.T) {
	t.Parallel()

	for _, pair := range [][2]string{{"192.0.2.1", "198.51.100.1"}, {"2001:db8:1::1", "2001:db8:2::1"}} {
		a, b := addr(pair[0]), addr(pair[1])
		links.Within(t, func() {
			if err := netlink.LinkSetUp(links.Device(t, "lo")); err != nil {
				t.Error(err)
			}

			ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
			defer cancel()

			routed(ctx, t, a, b, 255)
			backup := routed(ctx, t, b, a, 100)
			for ; ctx.Err() == nil; time.Sleep(time.Millisecond) {
				if s := backup.Status(); len(s) == 1 && s[0].State == Backup && s[0].LastAdvert.Addr == a {
					return
				}
			}

			t.Errorf("%s does not follow %s", b, a)
		}, links.Interface{Name: "eth0", Addresses: []string{netip.PrefixFrom(a, a.BitLen()).String()}},
			links.Interface{Name: "eth1", Addresses: []string{netip.PrefixFrom(b, b.BitLen()).String()}})
	}
}

// routed runs a virtual router without an interface, in the calling thread's network namespace.
func routed(ctx context.Context, t *testing.T, source, peer netip.Addr, priority int) *Runner {
	conn, err := Listen(ctx, SocketKey{IPv6: source.Is6()})
	r := NewRunner(Options{
		Open:     func(SocketKey) (Conn, error) { return conn, err },
		SetOwned: func(map[string]bool) {}, Reannounce: func(string) {}, OnChange: func(Change) {}, Log: func(_, _ string) {},
	})
	if err != nil {
		t.Error(err)
	}

	go r.Run(ctx)
	r.Set([]Instance{{
		Name: "VI_1", IPv6: source.Is6(),
		Settings: Settings{Version: 3, Priority: priority, Interval: 10 * time.Millisecond, DownAdverts: 3, Source: source},
		Expected: Expected{VRID: 51, Peers: []Peer{{Addr: peer, MaxTTL: 255}}},
	}}, Inputs{Links: map[string]Link{"": {Up: true}}})

	return r
}
