package anycast

import (
	"context"
	"fmt"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/doctor/probe"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// A localWorld is a FULLNAT service whose servers have IPv4, and two routers. Its functions get the seconds since the
// start.
type localWorld struct {
	local            []netip.Addr
	filters          func(o offer, second int) bool
	clients, replies bool // they keep coming
	noProbes         bool
}

// unrouted runs a Watch for some seconds, and returns the address that it then blames.
func (x *localWorld) unrouted(t *testing.T, seconds int) netip.Addr {
	began := time.Now()
	second := func() int { return int(time.Since(began).Seconds()) }

	services := func() ([]lvs.ServiceState, error) {
		server := lvs.Destination{Addr: netip.MustParseAddrPort("192.0.2.11:80"), Forwarding: lvs.FullNAT}
		s := lvs.ServiceState{Destinations: []lvs.Destination{server}}
		s.Addr = netip.AddrPortFrom(vip, 80)
		s.Local = lvs.NewLocalAddresses(x.local...)
		if x.clients {
			s.Stats.Conns = uint64(min(second(), 12)) // then the director has given way
		}
		if x.replies {
			s.Stats.OutPkts = uint64(second())
		}

		return []lvs.ServiceState{s}, nil
	}

	p := new(Part)
	w := p.Watch(services, func() (int, bool) { return 1, true })
	w.localOffers = func() (all []offer) {
		for _, a := range x.local {
			all = append(all, offer{netip.MustParseAddr("192.0.2.253"), a}, offer{netip.MustParseAddr("192.0.2.254"), a})
		}
		return all
	}
	w.trace = func(_ context.Context, due []offer, control bool) (map[offer]traced, error) {
		results := map[offer]traced{}
		for _, o := range due { // the routers drop in silence
			results[o] = traced{probe.Fate{Arrived: !x.filters(o, second())}, control}
		}
		return results, nil
	}

	c := testConfig()
	c.Drover.NoProbes = x.noProbes
	w.Set(c)

	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- w.Run(ctx) }()
	time.Sleep(time.Duration(seconds)*time.Second + time.Second/2)
	found := *p.unrouted.Load()

	cancel()
	must.NoError(t, <-ended)
	if left := *p.unrouted.Load(); len(left) > 0 {
		t.Errorf("a Watch that has ended leaves %v", left)
	}
	return found[vip]
}

func TestUnroutedLocalAddress(t *testing.T) {
	first := localAddr(1)
	second := localAddr(2)
	six := netip.MustParseAddr("2001:db8::6")
	one := []netip.Addr{first}
	two := []netip.Addr{first, second}
	only := func(a netip.Addr) func(offer, int) bool { return func(o offer, _ int) bool { return o.vip == a } }
	oneRouter := func(o offer, _ int) bool { return o.router.As4()[3] == 253 }
	mended := func(_ offer, second int) bool { return second < 20 }

	var none netip.Addr
	for _, row := range []struct {
		name    string
		world   localWorld
		seconds int
		want    netip.Addr
	}{
		{"clients get no replies", localWorld{local: one, filters: only(first), clients: true}, 6, first},
		{"replies may still come", localWorld{local: one, filters: only(first), clients: true}, 4, none},
		{"it lasts without clients", localWorld{local: one, filters: only(first), clients: true}, 90, first},
		{"the filter is mended", localWorld{local: one, filters: mended, clients: true}, 20, none},
		{"no client has come", localWorld{local: one, filters: only(first)}, 60, none},
		{"replies take another way", localWorld{local: one, filters: only(first), clients: true, replies: true}, 60, none},
		{"one router has the route", localWorld{local: one, filters: oneRouter, clients: true}, 60, none},
		{"one of two addresses", localWorld{local: two, filters: only(second), clients: true, replies: true}, 32, second},
		{"one failed trace", localWorld{local: two, filters: only(second), clients: true, replies: true}, 30, none},
		{"a family without servers", localWorld{local: []netip.Addr{first, six}, filters: only(six), clients: true}, 60, none},
		{"no probes", localWorld{local: one, filters: only(first), clients: true, noProbes: true}, 60, none},
	} {
		synctest.Test(t, func(t *testing.T) {
			if got := row.world.unrouted(t, row.seconds); got != row.want {
				t.Errorf("%s: got %v, want %v", row.name, got, row.want)
			}
		})
	}
}

func TestGivesWayWithoutReplies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startFullNAT(t)
		s.sends(t, s.connect, "100 1 2")

		s.setUnrouted(map[netip.Addr]netip.Addr{vip: localAddr(1)})
		s.sends(t, func() {}, "100 1 2")
		route := s.published.Load().Routes[0]
		if !route.LastResort || route.Reason != fmt.Sprintf(reasonUnrouted, localAddr(1)) {
			t.Errorf("without a peer: %+v, want a last resort", route)
		}

		s.sends(t, func() { s.peer = true }, "1 2")
		if offers := s.localOffers(); len(offers) != 2 {
			t.Errorf("it goes on tracing %v, want both addresses", offers)
		}

		s.setUnrouted(nil)
		s.sends(t, func() {}, "100 1 2")

		s.sends(t, func() { s.table.peerHas(2, 2) }, "100 1 2")
		if offers := s.localOffers(); len(offers) != 1 {
			t.Errorf("it traces %v, although a peer may get one of them", offers)
		}
	})
}
