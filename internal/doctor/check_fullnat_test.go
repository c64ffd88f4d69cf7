package doctor

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/lvs"
)

func TestWatchFullNAT(t *testing.T) {
	local := netip.MustParseAddr("192.0.2.200")
	withLocal := func(text string) func(*site) {
		return func(s *site) { s.Services[0].Local = s.Services[0].Local.With(netip.MustParseAddr(text)) }
	}
	for _, row := range []struct {
		name   string
		client netip.Addr
		fault  func(*site)
		want   []string
	}{
		{"far clients", farAway, idle, nil},
		{"clients on the servers' network", netip.MustParseAddr("192.0.2.10"), idle, nil},
		{"a routed local address", farAway, func(s *site) { s.Services[0].Local = lvs.NewLocalAddresses(netip.MustParseAddr("203.0.113.200")) }, nil},
		{"the host lacks the address", farAway, func(s *site) {
			s.host.Addresses = s.host.Addresses[:3]
			for _, m := range s.machines {
				m.ignoresLocal = true
			}
		}, []string{"local_address_missing"}},
		{"a server's firewall", farAway, func(s *site) { s.machines[1].ignoresLocal = true }, []string{"local_address_unreachable 192.0.2.12"}},
		{"the broadcast address", farAway, withLocal("192.0.2.255"), []string{"local_address_unusable"}},
		{"the gateway", farAway, func(s *site) {
			s.host.routes[s.machines[1].addr] = route{device: "eth0", gateway: local}
		}, []string{"local_address_unusable"}},
		{"shared ports of a local address", farAway, func(s *site) { s.SharedPorts = true }, nil},
		{"shared ports of the host's address", farAway, func(s *site) {
			s.SharedPorts = true
			s.Services[0].Local = lvs.LocalAddresses{}
		}, []string{"local_ports_shared"}},
		{"no port", farAway, func(s *site) {
			s.Incidents = func() ([]Incident, error) { return []Incident{{At: time.Now(), Counter: "no_port", To: vip}}, nil }
		}, []string{"local_ports_exhausted"}},
	} {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSite(lvs.FullNAT, "192.0.2.")
				s.Services[0].Local = lvs.NewLocalAddresses(local)
				s.host.Addresses = append(s.host.Addresses, Address{netip.PrefixFrom(local, 32), "eth0"})

				for _, m := range s.machines { // what DR and NAT need
					m.lacksVIP = true
					m.noRouteBack = true
				}

				row.fault(s)
				seen, _ := run(t, s.watch(), s, from(row.client), 20*time.Second, false)
				if diff := cmp.Diff(row.want, seen); diff != "" {
					t.Errorf("(-want +got):\n%s", diff)
				}
			})
		})
	}
}

func TestSynProxyOff(t *testing.T) {
	for method, want := range map[lvs.Forwarding]int{lvs.FullNAT: 0, lvs.Masquerade: 0, lvs.DirectRoute: 1, lvs.Tunnel: 1} {
		s := lvs.ServiceState{Service: lvs.Service{Flags: lvs.SynProxy}, Destinations: []lvs.Destination{{Forwarding: lvs.FullNAT}, {Forwarding: method}}}
		if got := checkSynProxy(&Facts{Director: Director{Services: []lvs.ServiceState{s}}}); len(got) != want {
			t.Errorf("%v: got %v, want %d problems", method, got, want)
		}
	}
}

func TestIsPeers(t *testing.T) {
	ours := netip.MustParseAddrPort("203.0.113.211:2000")
	others := netip.MustParseAddrPort("203.0.113.212:2000")
	for _, test := range []struct {
		name  string
		own   lvs.LocalAddresses
		local netip.AddrPort
		want  bool
	}{
		{"our address", lvs.NewLocalAddresses(ours.Addr()), ours, false},
		{"another address", lvs.NewLocalAddresses(ours.Addr()), others, true},
		{"the director's own address", lvs.LocalAddresses{}, others, false},
		{"no FULLNAT", lvs.NewLocalAddresses(ours.Addr()), netip.AddrPort{}, false},
	} {
		s := &server{path: path{to: netip.MustParseAddrPort("198.51.100.11:80")}, service: &lvs.ServiceState{Service: lvs.Service{Local: test.own}}}
		if got := s.isPeers(&lvs.Connection{Local: test.local}); got != test.want {
			t.Errorf("%s: %t, want %t", test.name, got, test.want)
		}
	}
}
