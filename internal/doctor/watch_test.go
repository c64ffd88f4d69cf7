package doctor

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/doctor/probe"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/lvs/firewall"
)

func dr() *site         { return newSite(lvs.DirectRoute, "192.0.2.") }
func tun() *site        { return newSite(lvs.Tunnel, "198.51.100.") }
func nat() *site        { return newSite(lvs.Masquerade, "198.51.100.") }
func oneNetwork() *site { return newSite(lvs.Masquerade, "192.0.2.") }

// Each of these sends one second's traffic.
func idle(*site) {}

func from(client netip.Addr) func(*site) {
	return func(s *site) {
		for range 3 {
			s.connect(client, false)
		}
	}
}

func flood(rate int) func(*site) {
	return func(s *site) {
		for i := range rate {
			s.connect(netip.AddrFrom4([4]byte{203, 0, 113, byte(i)}), true)
		}
	}
}

// scan sends SYNs that are repeated once, and never followed up.
func scan(s *site) {
	flood(6)(s)
	for _, c := range s.conns[len(s.conns)-6:] {
		c.repeats = 1
	}
}

// after returns traffic that has real clients for some seconds, then one second of other, and then nothing.
func after(seconds int, other func(*site)) func(*site) {
	return func(s *site) {
		seconds--
		if seconds >= 0 {
			from(farAway)(s)
		} else if seconds == -2 {
			other(s)
		}
	}
}

func dropVIP(s *site) { s.host.Addresses = s.host.Addresses[:2] }

// run polls as the director does, and returns every problem that was reported, as "code address".
func run(t *testing.T, w *Watch, s *site, traffic func(*site), d time.Duration, noProbes bool) (seen, last []string) {
	t.Helper()

	for end, next := time.Now().Add(d), time.Now(); time.Now().Before(end); {
		for ; !next.After(time.Now()); next = next.Add(time.Second) {
			traffic(s)
		}

		time.Sleep(10 * time.Millisecond)
		began := time.Now()

		result, err := w.Poll(t.Context(), noProbes)
		if err != nil || result.Blind != nil {
			t.Fatal(err, result.Blind)
		}
		if time.Now().After(end) {
			break
		}

		last = nil
		for _, p := range result.Problems {
			if p.Code != problem.TrafficStopped { // most tests stop their traffic, and TestArrivals has this code
				last = append(last, strings.TrimSpace(string(p.Code)+" "+p.Values["address"]))
			}
		}

		seen = append(seen, last...)
		time.Sleep(result.Interval - time.Since(began))
	}

	slices.Sort(seen)
	return slices.Compact(seen), last
}

// TestWatchNamesTheCause: within 10 s a Watch names the cause of a new fault, and nothing else.
func TestWatchNamesTheCause(t *testing.T) {
	clients := from(farAway)
	second := func(edit func(*machine)) func(*site) { return func(s *site) { edit(s.machines[1]) } }
	noRouteBack := second(func(m *machine) { m.noRouteBack = true })
	lacksVIP := second(func(m *machine) { m.lacksVIP = true })
	for _, row := range []struct {
		name    string
		site    func() *site
		fault   func(*site)
		traffic func(*site)
		want    string
	}{
		{"no VIP", dr, lacksVIP, clients, "server_lacks_vip 192.0.2.12"},
		{"no VIP in a flood", dr, lacksVIP, flood(50), "server_lacks_vip 192.0.2.12"},
		{"ARP", dr, second(func(m *machine) { m.answersARP = true }), idle, "server_answers_arp 192.0.2.12"},
		{"netmask", dr, second(func(m *machine) {
			m.wideMask = true
			m.noRouteBack = true
		}), clients, "server_vip_netmask 192.0.2.12"},
		{"netmask without rp_filter", dr, func(s *site) {
			s.machines[1].silent = true
			down := status.ServerStatus{Address: s.Services[0].Destinations[1].Addr, Forwarding: "Route"}
			s.Pools = []status.VirtualStatus{{Service: []string{"tcp/" + vip.String()}, Servers: []status.ServerStatus{down}}}
			s.Services[0].Destinations[1].Weight = 0
		}, idle, "server_vip_netmask 192.0.2.12"},
		{"listens on its own address", dr, second(func(m *machine) { m.ownAddressOnly = true }), clients, "server_not_listening 192.0.2.12"},
		{"off, without a check", dr, second(func(m *machine) { m.off = true }), clients, "server_unreachable 192.0.2.12"},
		{"no route back", dr, noRouteBack, clients, "server_no_return_route 192.0.2.12"},
		{"gateway", nat, noRouteBack, clients, "nat_gateway 198.51.100.12"},
		{"gateway with one network", oneNetwork, noRouteBack, clients, "nat_gateway 192.0.2.12"},
		{"client beside the servers", nat, idle, from(netip.MustParseAddr("198.51.100.50")), "nat_client_on_server_network"},
		{"the director is the gateway", dr, second(func(m *machine) { m.viaDirector = true }), clients, "director_is_gateway 192.0.2.12"},
		{"client on the director", dr, idle, from(vip.Addr()), "client_on_director"},
		{"no tunnel end", tun, second(func(m *machine) { m.noTunnel = true }), clients, "tunnel_no_end 198.51.100.12"},
		{"silent tunnel", tun, lacksVIP, clients, "tunnel_silent 198.51.100.12"},
		{"VIP removed", dr, dropVIP, idle, "vip_not_held"},
		{"second owner", dr, func(s *site) { s.others = []probe.MAC{{2, 5: 99}} }, idle, "vip_duplicate"},
		{"the direct route is lost", dr, func(s *site) {
			s.machines[1].off = true
			s.host.routes[s.machines[1].addr] = route{device: "eth0", gateway: netip.MustParseAddr("192.0.2.254")}
		}, clients, "direct_route_lost 192.0.2.12"},
		{"down and without a direct route", dr, func(s *site) {
			down := status.ServerStatus{Address: s.Services[0].Destinations[1].Addr, Forwarding: "Route"}
			s.Pools = []status.VirtualStatus{{Service: []string{"tcp/" + vip.String()}, Servers: []status.ServerStatus{down}}}
			s.Services[0].Destinations[1].Weight = 0
			s.host.routes[s.machines[1].addr] = route{device: "eth0", gateway: netip.MustParseAddr("192.0.2.254")}
		}, idle, "direct_route_lost 192.0.2.12"},
		{"a new server behind a router", dr, func(s *site) {
			far := netip.MustParseAddr("198.51.100.12")
			s.Services[0].Destinations[1].Addr = netip.AddrPortFrom(far, vip.Port())
			s.host.routes[far] = route{device: "eth0", gateway: netip.MustParseAddr("192.0.2.254")}
		}, idle, "server_behind_router 198.51.100.12"},
		{"new DNS service", dr, func(s *site) {
			s.Services[0].Protocol = lvs.UDP
			s.Services[0].Addr = netip.AddrPortFrom(vip.Addr(), 53)
			lacksVIP(s)
		}, idle, "server_lacks_vip 192.0.2.12"},
		{"UDP that may be one-way", dr, func(s *site) { s.Services[0].Protocol = lvs.UDP; lacksVIP(s) }, idle, "udp_unproven 192.0.2.12"},
		{"mark without a rule", dr, func(s *site) { s.Services[0].ServiceKey = lvs.ServiceKey{Mark: 1, Family: lvs.IPv4} }, idle, "mark_unset"},
		{"failing script", dr, func(s *site) {
			s.Routers = []status.RouterStatus{{Name: "VI_1", State: "MASTER", FailingScripts: []status.FailingScript{{Name: "app", Weight: -20}}}}
		}, idle, "track_script_failing"},
	} {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := row.site()
				w := s.watch()
				before, _ := run(t, w, s, clients, 7*time.Second, false)

				row.fault(s)
				seen, last := run(t, w, s, row.traffic, 10*time.Second, false)
				if diff := cmp.Diff([][]string{nil, {row.want}, {row.want}}, [][]string{before, seen, last}); diff != "" {
					t.Errorf("before, during and at the end (-want +got):\n%s", diff)
				}
			})
		})
	}
}

// TestWatchWithFewICMPErrors checks that a missing tunnel end is a problem at every poll, and mostly the same
// one, although the server rejects only some probes.
func TestWatchWithFewICMPErrors(t *testing.T) {
	const rejects, silent = "tunnel_no_end 198.51.100.12", "tunnel_silent 198.51.100.12"

	synctest.Test(t, func(t *testing.T) {
		s := tun()
		w := s.watch()
		s.machines[1].noTunnel = true
		s.machines[1].noErrorsLeft = true
		run(t, w, s, from(farAway), 10*time.Second, false)

		for i, phase := range []struct {
			noErrorsLeft bool
			lasts        time.Duration
			want         []string // in this order
		}{
			{false, 20 * time.Second, []string{silent, rejects}},
			{true, rejectionMemory / 2, []string{rejects}},
			{true, rejectionMemory, []string{rejects, silent}},
		} {
			s.machines[1].noErrorsLeft = phase.noErrorsLeft

			var got []string
			for end := time.Now().Add(phase.lasts); time.Now().Before(end); time.Sleep(time.Second) {
				from(farAway)(s)
				result, err := w.Poll(t.Context(), false)
				if err != nil || len(result.Problems) != 1 {
					t.Fatalf("phase %d: got %v, %v; want one problem", i, result.Problems, err)
				}

				got = append(got, string(result.Problems[0].Code)+" "+result.Problems[0].Values["address"])
			}

			if diff := cmp.Diff(phase.want, slices.Compact(got)); diff != "" {
				t.Errorf("phase %d (-want +got):\n%s", i, diff)
			}
		}
	})
}

// TestWatchRaisesNoFalseAlarm runs sound sites that look like broken ones.
func TestWatchRaisesNoFalseAlarm(t *testing.T) {
	both := func(s *site) {
		flood(15)(s)
		s.connect(farAway, false)
	}

	broken := func(s *site) { s.machines[1].lacksVIP = true }
	for _, row := range []struct {
		name    string
		site    func() *site
		setUp   func(*site)
		traffic func(*site)
	}{
		{"flood", dr, idle, flood(15)},
		{"slow flood", dr, idle, flood(1)},
		{"flood and few clients", dr, idle, both},
		{"flood of NAT", oneNetwork, idle, flood(15)},
		{"flood of tunnels", tun, idle, both},
		{"server firewalls the director", dr, func(s *site) { s.machines[1].ignoresDirector = true }, from(farAway)},
		{"idle server firewalls all of the director", dr, func(s *site) { s.machines[1].silent = true }, idle},
		{"firewalled director and lost SYNs", dr, func(s *site) { s.machines[1].ignoresDirector = true }, after(8, flood(3))},
		{"scan with a retry", dr, idle, after(8, scan)},
		{"two scans", dr, idle, func() func(*site) {
			first := after(3, flood(6))
			second := 0

			return func(s *site) {
				first(s)
				second++
				if second == 12 {
					scan(s)
				}
			}
		}()},
		{"unused port of a mark", dr, func(s *site) {
			s.Services[0].ServiceKey = lvs.ServiceKey{Mark: 1, Family: lvs.IPv4}
			s.Services[0].Destinations[1].Stats.Conns = 1
			s.Marks = []lvs.MarkRule{{Value: 1, Mask: 1, Protocol: lvs.TCP, Destination: netip.PrefixFrom(vip.Addr(), 32)}}
			s.Marks[0].Ports.First = 20
			s.Marks[0].Ports.Last = 20
			s.machines[1].closed = true
		}, idle},
		{"proxy ARP", dr, func(s *site) { s.proxy = true }, idle},
		{"standby", dr, func(s *site) { dropVIP(s); broken(s); s.Standby = []netip.Addr{vip.Addr()} }, idle},
		{"another director has the VIP", dr, func(s *site) { dropVIP(s); s.others = []probe.MAC{{2, 5: 99}} }, idle},
		{"routed VIP", dr, func(s *site) { dropVIP(s); s.Services[0].Stats.InPkts = 1 }, from(farAway)},
		{"VIP on lo of several directors", dr, func(s *site) {
			s.host.Addresses[2].Interface = "lo"
			s.others = []probe.MAC{{2, 5: 99}}
		}, idle},
		{"weight 0", dr, func(s *site) { broken(s); s.Services[0].Destinations[1].Weight = 0 }, idle},
		{"the director is the server", dr, func(s *site) {
			broken(s)
			s.host.Addresses = append(s.host.Addresses, Address{netip.PrefixFrom(s.machines[1].addr, 24), "eth0"})
		}, idle},
	} {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := row.site()
				row.setUp(s)

				w := s.watch()
				during, _ := run(t, w, s, row.traffic, 35*time.Second, false)
				if after, _ := run(t, w, s, idle, 65*time.Second, false); len(during)+len(after) > 0 {
					t.Errorf("reported %q, and after the traffic %q", during, after)
				}
			})
		})
	}
}

func TestWatchProbes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := dr()
		w := s.watch()
		run(t, w, s, from(farAway), 59*time.Second, false)
		if s.syns != 2*2*3 {
			t.Errorf("%d SYNs in a minute, want two for each server every 30 s", s.syns)
		}

		s.machines[1].lacksVIP = true
		s.syns = 0
		_, last := run(t, w, s, from(farAway), 10*time.Second, true)
		if diff := cmp.Diff([]string{"handshakes_stuck 192.0.2.12"}, last); diff != "" || s.syns > 0 {
			t.Errorf("with no_probes: %d SYNs, and (-want +got):\n%s", s.syns, diff)
		}

		run(t, w, s, from(farAway), 10*time.Second, false)
		s.machines[1].lacksVIP = false

		seen, last := run(t, w, s, idle, 10*time.Second, false)
		if diff := cmp.Diff([][]string{{"server_lacks_vip 192.0.2.12"}, nil}, [][]string{seen, last}); diff != "" {
			t.Errorf("after the repair (-want +got):\n%s", diff)
		}
	})
}

// TestWatchTellsClientsFromAScan: if all servers lose their route at once, clients that keep trying are reported.
func TestWatchTellsClientsFromAScan(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := dr()
		w := s.watch()
		run(t, w, s, from(farAway), 5*time.Second, false)

		for _, m := range s.machines {
			m.noRouteBack = true
		}

		if _, last := run(t, w, s, from(farAway), 10*time.Second, false); len(last) != 3 {
			t.Errorf("got %q, want a problem for each server", last)
		}
	})
}

// TestRefusedClientsEndAnAcquittal: the server stops listening on the VIP between its last client and the first probe.
// A refused client does not repeat its SYN.
func TestRefusedClientsEndAnAcquittal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := dr()
		for range s.machines {
			s.connect(farAway, false)
		}

		for _, m := range s.machines {
			m.ownAddressOnly = true
		}

		refused := func(s *site) { s.connect(farAway, true) }
		_, last := run(t, s.watch(), s, refused, 10*time.Second, false)
		if len(last) != len(s.machines) || !strings.Contains(last[0], "server_not_listening") {
			t.Errorf("got %q, want server_not_listening for each server", last)
		}
	})
}

// TestOneLookUsesTheWatchsAcquittal: one look at an idle site agrees with the Watch that has seen its clients.
func TestOneLookUsesTheWatchsAcquittal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := dr()
		s.machines[1].ignoresDirector = true
		w := s.watch()
		run(t, w, s, from(farAway), 8*time.Second, false)

		result, _ := w.Poll(t.Context(), false)
		for want, acquitted := range [][]string{result.Acquitted, nil} {
			f := &Facts{Director: s.Director, Host: s.host, At: time.Now(), macs: map[netip.Addr]probe.MAC{}}
			f.Acquitted = acquitted
			f.derive()
			f.probeServers(t.Context(), s, f.servers)
			if got := checkServers(f); len(got) != want {
				t.Errorf("with %q acquitted: got %v, want %d problems", acquitted, got, want)
			}
		}
	})
}

func TestWatchReportsWhatItCannotSee(t *testing.T) {
	broken := errors.New("broken")
	for name, blind := range map[string]func(*Watch){
		"host":   func(w *Watch) { w.readHost = func() (Host, error) { return Host{}, broken } },
		"probes": func(w *Watch) { w.open = func(bool) (network, error) { return nil, broken } },
		"rules": func(w *Watch) {
			w.rules.generation = func() firewall.Generation { return firewall.Generation{} }
			w.rules.read = func(context.Context) (*firewall.Ruleset, error) { return nil, broken }
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := dr().watch()
			blind(w)

			var polls []Result
			for range 11 {
				time.Sleep(time.Second)
				result, _ := w.Poll(t.Context(), false)
				polls = append(polls, result)
			}

			early, last := polls[2].Problems, polls[10].Problems
			if len(early) > 0 || len(last) != 1 || last[0].Code != problem.VerdictIncomplete {
				t.Errorf("%s: got %v after 3 s, and %v after 11 s; want none, and then verdict_incomplete",
					name, early, last)
			}
		})
	}
}
