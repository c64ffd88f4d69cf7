package doctor

import (
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/doctor/probe"
	"github.com/drover-lvs/drover/internal/lvs"
)

// A router is a simulated default gateway.
type router struct {
	off, stale, noHairpin bool
	divertsTo             probe.MAC
	echoes                int
}

var gateway = netip.MustParseAddr("192.0.2.254")

func withRouter(s *site) {
	s.host.routes[probe.Stranger] = route{device: "eth0", gateway: gateway, source: director}
}

func (r *router) echo(p probe.SYN) probe.Answer {
	r.echoes++
	if r.noHairpin || r.stale && p.To.Addr() == vip.Addr() {
		return probe.Answer{Outcome: probe.Silent}
	}
	if r.divertsTo != (probe.MAC{}) && p.To.Addr() == vip.Addr() {
		return probe.Answer{Outcome: probe.Diverted, From: r.divertsTo}
	}

	return probe.Answer{Outcome: probe.Accepted}
}

func TestArrivals(t *testing.T) {
	type step struct {
		edit    func(*site)
		traffic func(*site)
		seconds time.Duration
		want    string
	}

	const stopped, withheld = "notice traffic_stopped 192.0.2.254", " router_withholds 192.0.2.254"
	const fell = "notice traffic_fell 192.0.2.254"
	clients := from(farAway)
	sender := netip.MustParseAddr("192.0.2.2")
	checked := func(s *site) {
		s.SetMachines(&status.Snapshot{Peers: []status.Peer{{Address: sender}}, ClientChecks: make([]status.ClientCheck, 1)})
	}

	busy := func(s *site) {
		clients(s)
		clients(s)
		clients(s)
	}

	sampled := func(s *site) {
		clients(s)
		sampling(3, always(isServed))(s)
	}

	retransmit := func(s *site) { s.conns[len(s.conns)-1].last = time.Now() }
	steady := step{idle, clients, 20, ""}
	stale := func(s *site) { s.router.stale = true }
	noHairpin := func(s *site) { s.router.noHairpin = true }
	for name, steps := range map[string][]step{
		"it stops":                  {steady, {idle, idle, 6, ""}, {idle, idle, 3, stopped}, {idle, idle, 45, stopped}, {idle, idle, 10, ""}},
		"after a long time":         {{idle, clients, 100, ""}, {idle, idle, 90, stopped}, {idle, idle, 15, ""}},
		"twice":                     {steady, {idle, idle, 30, stopped}, steady, {idle, idle, 10, stopped}},
		"after a short visit":       {{idle, clients, 10, ""}, {idle, idle, 20, ""}},
		"after a slow start":        {{idle, idle, 10, ""}, steady, {idle, idle, 10, stopped}},
		"on a quiet site":           {{idle, idle, 30, ""}, steady, {idle, idle, 50, ""}},
		"a flood ends":              {{idle, flood(3), 20, ""}, {idle, idle, 10, ""}},
		"UDP":                       {{func(s *site) { s.Services[0].Protocol = lvs.UDP }, flood(3), 20, ""}, {idle, idle, 10, stopped}},
		"counters are zeroed":       {steady, {idle, idle, 10, stopped}, {func(s *site) { s.Services[0].Stats.InPkts = 0 }, idle, 2, stopped}},
		"only client_check goes on": {{checked, clients, 20, ""}, {idle, from(sender), 10, stopped}, {idle, clients, 2, ""}},
		"a server repeats a packet": {{checked, clients, 20, ""}, {idle, idle, 10, stopped}, {retransmit, idle, 2, stopped}, {idle, from(sender), 2, stopped}},
		"only client_check stops":   {{checked, from(sender), 20, ""}, {idle, idle, 10, ""}},
		"the VIP moves":             {steady, {func(s *site) { dropVIP(s); s.Standby = []netip.Addr{vip.Addr()} }, idle, 15, ""}},
		"a stale entry":             {steady, {stale, idle, 5, "critical" + withheld}, {func(s *site) { s.router.stale = false }, clients, 2, ""}},
		"stale from the start":      {{stale, idle, 4, "warning" + withheld}, {func(s *site) { s.router.stale = false }, idle, 6, ""}},
		"stale while idle":          {{idle, idle, 5, ""}, {stale, idle, 35, "warning" + withheld}},
		"it filters only pings":     {{stale, clients, 10, ""}, {idle, idle, 100, ""}},
		"it sends nothing back":     {{noHairpin, idle, 40, ""}},
		"it no longer sends any":    {{idle, clients, 5, ""}, {noHairpin, idle, 10, "critical" + withheld}},
		"it has the VIP too":        {steady, {func(s *site) { s.others = []probe.MAC{{2, 5: 254}} }, clients, 10, "warning vip_duplicate 192.0.2.254"}},
		"the VIP is removed":        {steady, {dropVIP, clients, 10, "warning vip_not_held director1"}, {idle, idle, 4, "critical vip_not_held director1"}},
		"it is off":                 {steady, {func(s *site) { s.router.off = true }, idle, 12, "critical gateway_silent 192.0.2.254"}},
		"it sends them to a server": {
			steady,
			{func(s *site) { s.router.divertsTo = s.machines[1].mac }, idle, 12, "warning router_diverts 192.0.2.254"},
			{stale, idle, 6, "critical" + withheld},
		},
		"it sends them elsewhere":   {steady, {func(s *site) { s.router.divertsTo = probe.MAC{2, 5: 77} }, idle, 12, "critical" + withheld}},
		"sampled clients stop":      {{idle, sampled, 20, ""}, {idle, idle, 20, "notice traffic_stopped 203.0.113.10"}},
		"it falls":                  {{idle, busy, 20, ""}, {idle, clients, 17, fell}, {idle, idle, 10, stopped}, {idle, clients, 3, ""}},
		"it falls, and then pauses": {{idle, busy, 20, ""}, {idle, idle, 6, ""}, {idle, clients, 11, fell}, {idle, idle, 9, fell}, {idle, idle, 6, stopped}},
		"it falls beside client_check": {
			{checked, func(s *site) { busy(s); from(sender)(s) }, 20, ""},
			{idle, func(s *site) { clients(s); from(sender)(s) }, 17, fell},
		},
		"a server answers ARP": {
			steady,
			{func(s *site) { s.machines[1].answersARP = true }, clients, 10, "warning server_answers_arp 192.0.2.12"},
			{stale, idle, 12, "critical server_answers_arp 192.0.2.12"},
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := dr()
			withRouter(s)

			w := s.watch()
			for i, step := range steps {
				step.edit(s)
				run(t, w, s, step.traffic, step.seconds*time.Second, false)
				if got := outline(t, w); got != step.want {
					t.Errorf("%s, step %d: got %q, want %q", name, i, got, step.want)
				}
			}
		})
	}
}

// TestWhatClearsARouter: a router has begun to fail its probes, and then the service's counter of packets grows again.
func TestWhatClearsARouter(t *testing.T) {
	const withheld = "critical router_withholds 192.0.2.254"
	sender := netip.MustParseAddr("192.0.2.2")
	check := from(sender)
	sampled := func(s *site) {
		from(farAway)(s)
		sampling(3, always(isServed))(s)
	}

	refresh := func(s *site) { // as a packet in either direction does
		s.conns[slices.IndexFunc(s.conns, func(c *connection) bool { return c.Client.Addr() == farAway })].last = time.Now()
		check(s)
	}

	for name, row := range map[string]struct {
		site         func() *site
		before, then func(*site)
		want         string
	}{
		"a packet that may be a NAT server's": {nat, sampled, refresh, withheld},
		"a new connection":                    {nat, sampled, sampled, ""},
		"a packet that only a client sends":   {dr, sampled, refresh, ""},
		"a director without samples":          {nat, from(farAway), from(farAway), ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := row.site()
			withRouter(s)
			s.SetMachines(&status.Snapshot{Peers: []status.Peer{{Address: sender}}, ClientChecks: make([]status.ClientCheck, 1)})

			w := s.watch()
			run(t, w, s, row.before, 8*time.Second, false)

			s.router.stale = true
			run(t, w, s, check, 10*time.Second, false)
			if got := outline(t, w); got != withheld {
				t.Fatalf("%s, before the packet: got %q, want %q", name, got, withheld)
			}

			run(t, w, s, row.then, 3*time.Second, false)
			run(t, w, s, check, 5*time.Second, false)
			if got := outline(t, w); got != row.want {
				t.Errorf("%s: got %q, want %q", name, got, row.want)
			}
		})
	}
}

func TestRouterProbesAreRare(t *testing.T) {
	for _, row := range []struct {
		name     string
		traffic  func(*site)
		noProbes bool
		want     int
	}{{"with clients", from(farAway), false, 2}, {"idle", idle, false, 4}, {"no_probes", idle, true, 0}} {
		synctest.Test(t, func(t *testing.T) {
			s := dr()
			withRouter(s)
			run(t, s.watch(), s, row.traffic, 55*time.Second, row.noProbes)
			if s.router.echoes != row.want {
				t.Errorf("%s: %d echo requests, want %d", row.name, s.router.echoes, row.want)
			}
		})
	}
}

// TestOneLookAtTheRouter: a look without a past blames the router, unless a client is served or a
// Watch has acquitted it.
func TestOneLookAtTheRouter(t *testing.T) {
	for name, row := range map[string]struct {
		edit func(*site)
		want int
	}{
		"idle":      {idle, 1},
		"served":    {from(farAway), 0},
		"acquitted": {func(s *site) { s.Acquitted = []string{routerKey(vip.Addr())} }, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := dr()
			withRouter(s)
			s.router.stale = true
			row.edit(s)

			f := &Facts{Director: s.Director, Host: s.host, At: time.Now()}
			f.derive()
			if _, err := f.look(s, f.At, nil); err != nil {
				t.Fatal(err)
			}

			f.routers = f.deliveries(nil)
			f.probeRouters(t.Context(), s, f.quietVIPs())
			if len(checkRouters(f)) != row.want {
				t.Errorf("%s: got %v, want %d problems", name, checkRouters(f), row.want)
			}
		})
	}
}

func TestDeliveryRemembersItsFirstFailure(t *testing.T) {
	var d delivery
	first := time.Now()
	d.fail(first, false)
	d.fail(first.Add(time.Second), false)
	if !d.failing.Equal(first) {
		t.Errorf("it fails since %v, want %v", d.failing, first)
	}
}

// TestRoutedVIPIsNotProbed: the router may rightly send a VIP on lo to another director.
func TestRoutedVIPIsNotProbed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := dr()
		withRouter(s)
		s.host.Addresses[2].Interface = "lo"
		run(t, s.watch(), s, idle, 5*time.Second, false)
		if s.router.echoes != 0 {
			t.Errorf("%d echo requests, want none", s.router.echoes)
		}
	})
}

func TestNoProbesEndsARoutersFinding(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := dr()
		withRouter(s)
		s.router.stale = true

		w := s.watch()
		_, before := run(t, w, s, idle, 5*time.Second, false)
		if _, after := run(t, w, s, idle, 2*time.Second, true); len(before) != 1 || len(after) != 0 {
			t.Errorf("got %v with probes, and %v without", before, after)
		}
	})
}

// TestPacketsOfOpenConnectionsArrive: they count unless the router has passed its probes before, and fails them.
func TestPacketsOfOpenConnectionsArrive(t *testing.T) {
	now := time.Now()
	f := &Facts{}
	f.Senders = map[netip.Addr]bool{director: true}
	s := &server{dest: lvs.Destination{Forwarding: lvs.Masquerade}}
	a := &arrivals{last: now, openedAt: now.Add(-time.Minute)}

	for name, d := range map[string]*delivery{"it passes": {everPassed: true}, "it has never passed": {failures: 2}} {
		if got := f.lastArrival(s, a, d); !got.Equal(now) {
			t.Errorf("%s: the last arrival is at %v, want %v", name, got, now)
		}
	}
}
