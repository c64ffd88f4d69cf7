package checkup

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/agent/realserver"
	"github.com/drover-lvs/drover/internal/doctor/examine"
	"github.com/drover-lvs/drover/internal/lvs/firewall"
)

func prefixes(text string) []netip.Prefix { return []netip.Prefix{netip.MustParsePrefix(text)} }

func listening(text string) []listener { return []listener{{netip.MustParseAddrPort(text)}} }

// healthy returns a DR server that the operator has described with --vip.
func healthy() *checkup {
	return &checkup{
		Options: Options{VIPs: []netip.AddrPort{netip.MustParseAddrPort("192.0.2.100:80")}},
		report:  examine.NewReport(),
		facts: &facts{
			devices: []device{
				{name: "lo", up: true, loopback: true, addresses: prefixes("192.0.2.100/32")},
				{name: "eth0", up: true, addresses: prefixes("192.0.2.11/24")},
			},
			defaults:  []defaultRoute{{gateway: netip.MustParseAddr("192.0.2.254")}},
			listeners: listening("0.0.0.0:80"),
			isLocal:   func(netip.Addr) bool { return false },
		},
	}
}

func withTunnel(c *checkup, all int, addresses []netip.Prefix) {
	c.Mode = TUN
	c.facts.rpFilter = all
	c.facts.devices = append(c.facts.devices, device{name: "tunl0", up: true, noARP: true, tunnel: true, addresses: addresses})
}

type fakeRules struct {
	redirects bool
	denied    netip.Prefix // the destinations
}

func (f fakeRules) DestinationNAT(firewall.Packet) (firewall.Place, bool) {
	return firewall.Place{}, f.redirects
}

func (f fakeRules) Denies(p firewall.Packet) (firewall.Place, bool) {
	return firewall.Place{}, f.denied.Contains(p.To.Addr())
}

func TestDirectorIsNoRealServer(t *testing.T) {
	for _, serves := range []bool{false, true} {
		c := healthy()
		c.report.Directs = map[string]bool{"192.0.2.100": serves}
		c.complete()
		if (len(c.VIPs) == 1) != serves || (len(c.report.NotExamined) == 1) == serves {
			t.Errorf("a real server too: %v; got the VIPs %v and the notes %v", serves, c.VIPs, c.report.NotExamined)
		}
	}
}

func TestFindingsAndRepairs(t *testing.T) {
	const loosen = "sysctl -w net/ipv4/conf/tunl0/rp_filter=2"
	vip := prefixes("192.0.2.100/32")
	for _, row := range []struct {
		name   string
		change func(*checkup)
		leaks  []realserver.Leak
		want   []string // the codes, and then the repairs
	}{
		{"healthy", func(*checkup) {}, nil, nil},
		{"no VIP", func(c *checkup) { c.facts.devices[0].addresses = nil }, nil, []string{"vip_missing", hideFromARP, "ip address add 192.0.2.100/32 dev lo"}},
		{"a local route", func(c *checkup) {
			c.facts.devices[0].addresses = nil
			c.facts.isLocal = netip.MustParsePrefix("192.0.2.96/28").Contains
		}, nil, nil},
		{"no VIP on a director", func(c *checkup) {
			c.facts.devices[0].addresses = nil
			c.report.Roles = []examine.Role{examine.IPVS}
		}, nil, []string{"vip_missing"}},
		{"no VIP beside keepalived", func(c *checkup) {
			c.facts.devices[0].addresses = nil
			c.report.Roles = []examine.Role{examine.Keepalived}
		}, nil, []string{"vip_missing"}},
		{"REDIRECT needs no VIP", func(c *checkup) {
			c.facts.devices[0].addresses = nil
			c.facts.listeners = listening("192.0.2.11:80")
			c.facts.firewall = fakeRules{redirects: true}
		}, nil, nil},
		{"the firewall denies the VIP", func(c *checkup) { c.facts.firewall = fakeRules{denied: vip[0]} }, nil, []string{"vip_filtered"}},
		{"the firewall denies far clients", func(c *checkup) { c.facts.firewall = fakeRules{denied: prefixes("0.0.0.0/0")[0]} }, nil, nil},
		{"the network's prefix", func(c *checkup) { c.facts.devices[0].addresses = prefixes("192.0.2.100/24") }, nil, []string{
			"vip_prefix", "ip address delete 192.0.2.100/24 dev lo && ip address add 192.0.2.100/32 dev lo",
		}},
		{"a guessed VIP is not repaired", func(c *checkup) {
			c.VIPs = nil
			c.Guess = true
			c.facts.devices[0].addresses = prefixes("192.0.2.100/24")
		}, nil, []string{"vip_prefix"}},
		{"both ARP settings", func(*checkup) {}, []realserver.Leak{{Answers: true, Settings: []string{"a=1"}}, {Settings: []string{"b;c=2"}}}, []string{"answers_arp", "sysctl -w a=1 'b;c'=2"}},
		{"the VIP on eth0", func(*checkup) {}, []realserver.Leak{{Answers: true, Fix: "ip address delete"}}, []string{"answers_arp"}},
		{"its own address only", func(c *checkup) { c.facts.listeners = listening("192.0.2.11:80") }, nil, []string{"vip_no_listener"}},
		{"the same without a port", func(c *checkup) {
			c.VIPs = nil
			c.Guess = true
			c.facts.listeners = listening("192.0.2.11:80")
		}, nil, []string{"vip_no_listener"}},
		{"another port", func(c *checkup) { c.facts.listeners = listening("[::]:8080") }, nil, []string{"vip_no_listener"}},
		{"no default route", func(c *checkup) { c.facts.defaults[0].ipv6 = true }, nil, []string{"no_route_back"}},
		{"no tunnel", func(c *checkup) { c.Mode = TUN }, nil, []string{"tunnel_missing"}},
		{"Drover's tunnel", func(c *checkup) {
			c.Mode = TUN
			c.unpacks = true
		}, nil, nil},
		{"a strict filter", func(c *checkup) { withTunnel(c, 1, vip) }, nil, []string{"tunnel_rp_filter", loosen}},
		{"a loose filter", func(c *checkup) { withTunnel(c, 2, vip) }, nil, nil},
		{"a loose filter without an address", func(c *checkup) { withTunnel(c, 2, nil) }, nil, []string{"tunnel_rp_filter", loosen, "ip address add 192.0.2.100/32 dev tunl0"}},
		{"NAT needs no VIP", func(c *checkup) {
			c.Mode = NAT
			c.Gateway = c.facts.defaults[0].gateway
			c.facts.devices[0].addresses = nil
			c.facts.listeners = listening("192.0.2.11:80")
		}, nil, nil},
		{"NAT by another gateway", func(c *checkup) {
			c.Mode = NAT
			c.Gateway = netip.MustParseAddr("192.0.2.1")
		}, nil, []string{"wrong_gateway"}},
	} {
		t.Run(row.name, func(t *testing.T) {
			c := healthy()
			row.change(c)
			c.complete()
			c.run(row.leaks)

			var got []string
			for _, p := range c.report.Findings {
				got = append(got, string(p.Code))
			}

			for _, r := range c.report.Repairs {
				got = append(got, r.Command)
			}

			if diff := cmp.Diff(row.want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestParseListeners(t *testing.T) {
	const table = `  sl  local_address rem_address   st
   0: 0B0200C0:0050 00000000:0000 0A
   1: B80D0120000000000000000000010000:01BB 00000000000000000000000000000000:0000 0A
   2: 0B0200C0:0050 027100CB:D431 01
   3: not read
`

	got, err := parseListeners(strings.NewReader(table), true)
	want := append(listening("192.0.2.11:80"), listening("[2001:db8::100]:443")...)
	diff := cmp.Diff(want, got, cmp.Comparer(func(a, b listener) bool { return a == b }))
	if err != nil || diff != "" {
		t.Errorf("error %v (-want +got):\n%s", err, diff)
	}
}
