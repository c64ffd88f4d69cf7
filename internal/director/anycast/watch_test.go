package anycast

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts/bgpconf"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/doctor/probe"
	"github.com/drover-lvs/drover/internal/lvs"
)

// A world is what a Watch sees. Its functions get the seconds since the start.
type world struct {
	routers               []func(int) traced
	packets, open, closed func(int) int
	peers                 int // -1: no sync
	edit                  func(*config.Config)
}

// watch runs a Watch for some seconds, and returns its findings and when it has traced.
func (x *world) watch(t *testing.T, seconds int) (found []string, traces []int) {
	began := time.Now()
	second := func() int { return int(time.Since(began).Seconds()) }
	value := func(f func(int) int) int {
		if f == nil {
			return 0
		}
		return f(second())
	}

	w := new(Part).Watch(func() ([]lvs.ServiceState, error) {
		s := lvs.ServiceState{Destinations: []lvs.Destination{{ActiveConns: uint32(value(x.open)), InactConns: uint32(value(x.closed))}}}
		s.Addr = netip.AddrPortFrom(vip, 80)
		s.Stats.InPkts = uint64(value(x.packets))
		return []lvs.ServiceState{s}, nil
	}, func() (int, bool) { return max(x.peers, 0), x.peers >= 0 })

	w.offers = func() (all []offer) {
		for i := range x.routers {
			all = append(all, offer{netip.AddrFrom4([4]byte{192, 0, 2, byte(i)}), vip})
		}
		return all
	}

	w.trace = func(_ context.Context, due []offer, _ bool) (map[offer]traced, error) {
		results := map[offer]traced{}
		for _, o := range due {
			results[o] = x.routers[o.router.As4()[3]](second())
		}
		traces = append(traces, second())
		return results, nil
	}

	c := testConfig()
	if x.edit != nil {
		x.edit(c)
	}

	w.Set(c)
	ctx, cancel := context.WithTimeout(t.Context(), time.Duration(seconds)*time.Second+time.Second/2)
	defer cancel()

	s := status.Snapshot{BGP: &status.BGP{}}
	time.AfterFunc(time.Duration(seconds)*time.Second+time.Second/4, func() { w.Status().(status.Section)(&s) })
	if err := w.Run(ctx); err != nil {
		t.Fatal(err)
	}

	synctest.Wait()
	for _, r := range s.BGP.Unused {
		found = append(found, fmt.Sprint(r.Router.IsValid(), " ", r.Sign, " ", r.Nowhere))
	}

	return found, traces
}

func always(f probe.Fate) func(int) traced { return func(int) traced { return traced{f, true} } }

func TestUnusedRoutes(t *testing.T) {
	type routers = []func(int) traced
	arrives := always(probe.Fate{Arrived: true})
	noRoute := always(probe.Fate{Unreachable: true})
	vanishes := always(probe.Fate{})
	onwards := always(probe.Fate{ExpiredAt: vip})

	steady := func(s int) int { return s }
	many := func(int) int { return 32 }
	med := func(c *config.Config) { bgpconf.Of(c).MED = new(uint32) }
	until := func(end int) routers {
		return routers{func(s int) traced { return traced{Fate: probe.Fate{Unreachable: s < end}} }}
	}
	for name, row := range map[string]struct {
		world
		seconds int
		want    []string
	}{
		"it arrives":                      {world{routers: routers{arrives}}, 6, nil},
		"no route":                        {world{routers: routers{noRoute}}, 6, []string{"true unreachable true"}},
		"one failure":                     {world{routers: routers{noRoute}}, 4, nil},
		"the route has come":              {world{routers: until(9)}, 12, nil},
		"one error is withheld":           {world{routers: until(9)}, 10, []string{"true unreachable true"}},
		"the first error is withheld":     {world{routers: routers{func(s int) traced { return traced{Fate: probe.Fate{Unreachable: s >= 12}} }}}, 14, []string{"true unreachable true"}},
		"an error much later":             {world{routers: routers{func(s int) traced { return traced{Fate: probe.Fate{Unreachable: s > 12}} }}}, 40, nil},
		"one of two routers":              {world{routers: routers{noRoute, vanishes}, peers: 1}, 6, []string{"true unreachable false"}},
		"clients come nevertheless":       {world{routers: routers{noRoute}, packets: steady}, 60, nil},
		"and then they pause":             {world{routers: routers{noRoute}, packets: func(s int) int { return min(s, 34) }}, 60, nil},
		"they stop with the route":        {world{routers: routers{noRoute}, packets: func(s int) int { return min(s, 32) }}, 36, []string{"true unreachable true"}},
		"clients come by the other":       {world{routers: routers{noRoute, arrives}, packets: steady}, 60, []string{"true unreachable false"}},
		"a default route":                 {world{routers: routers{onwards}, peers: 1}, 6, []string{"true elsewhere false"}},
		"a MED":                           {world{routers: routers{onwards}, peers: 1, edit: med, open: steady}, 60, nil},
		"another director may have it":    {world{routers: routers{vanishes}, peers: 1}, 6, nil},
		"no sync":                         {world{routers: routers{vanishes}, peers: -1}, 6, nil},
		"a black hole":                    {world{routers: routers{vanishes}}, 6, []string{"true vanished false"}},
		"a router that returns nothing":   {world{routers: until(0)}, 6, nil},
		"a single director":               {world{routers: routers{vanishes}, peers: -1, edit: func(c *config.Config) { bgpconf.Of(c).GracefulRestart = 1 }}, 6, []string{"true vanished false"}},
		"no probes":                       {world{routers: routers{noRoute}, edit: func(c *config.Config) { c.Drover.NoProbes = true }}, 6, nil},
		"the others get all":              {world{routers: routers{vanishes}, peers: 1, open: steady}, 32, []string{"false bypassed false"}},
		"the others get a few":            {world{routers: routers{vanishes}, peers: 1, open: steady}, 30, nil},
		"a burst for the others":          {world{routers: routers{vanishes}, peers: 1, open: func(s int) int { return 100 * s }}, 6, nil},
		"we get our share":                {world{routers: routers{vanishes}, peers: 1, open: steady, packets: steady}, 60, nil},
		"connections from before":         {world{routers: routers{vanishes}, peers: 1, closed: many}, 120, nil},
		"idle connections":                {world{routers: routers{vanishes}, peers: 1, open: many}, 122, nil},
		"steady traffic for the others":   {world{routers: routers{vanishes}, peers: 1, closed: many}, 122, []string{"false bypassed false"}},
		"a router is named, and suffices": {world{routers: routers{onwards}, peers: 1, open: steady}, 32, []string{"true elsewhere false"}},
	} {
		synctest.Test(t, func(t *testing.T) {
			got, _ := row.watch(t, row.seconds)
			if diff := cmp.Diff(row.want, got); diff != "" {
				t.Errorf("%s (-want +got):\n%s", name, diff)
			}
		})
	}
}

func TestArrivalClearsAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		x := world{routers: []func(int) traced{func(s int) traced { return traced{Fate: probe.Fate{Unreachable: s < 9, Arrived: s >= 9}} }}}
		if got, _ := x.watch(t, 10); got != nil {
			t.Errorf("found %v", got)
		}
	})
}

func TestWhenItTraces(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		x := world{routers: []func(int) traced{always(probe.Fate{Arrived: true})}, packets: func(s int) int { return min(s, 40) }}
		if _, got := x.watch(t, 80); !slices.Equal(got, []int{30, 44, 74}) {
			t.Errorf("with packets for 40 s, it traced at %v", got)
		}
	})
}

func TestOffers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := start(t, t.TempDir())
		s.after(t, func() {}, reasonNoSession)
		down := s.offers()
		s.after(t, s.connect, "")

		up := s.offers()
		s.after(t, func() { s.director.Outages = []status.Outage{{VIP: vip}} }, "")

		want := []offer{{netip.MustParseAddr("192.0.2.254"), vip}}
		if len(down)+len(s.offers()) > 0 || !slices.Equal(up, want) {
			t.Errorf("offers while down %v, up %v, as a last resort %v", down, up, s.offers())
		}
	})
}
