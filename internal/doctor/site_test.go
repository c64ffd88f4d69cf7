package doctor

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/doctor/probe"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/lvs/firewall"
)

var (
	vip      = netip.MustParseAddrPort("192.0.2.100:80")
	director = netip.MustParseAddr("192.0.2.1")
	farAway  = netip.MustParseAddr("203.0.113.10")
)

// A machine is a simulated real server. Its zero value works.
type machine struct {
	addr netip.Addr
	mac  probe.MAC

	off, lacksVIP, answersARP, wideMask, ownAddressOnly, noRouteBack, noTunnel bool
	viaDirector                                                                bool // its gateway is the director
	closed                                                                     bool // no program listens
	ignoresLocal                                                               bool // its firewall drops what comes from FULLNAT's local addresses
	silent                                                                     bool // it answers only ARP
	ignoresDirector                                                            bool // its firewall lets the director in only at its own address
	noErrorsLeft                                                               bool // clients' packets have used up its ICMP rate limit
}

// works reports whether the machine finishes a far client's handshake.
func (m *machine) works() bool {
	return !m.off && !m.lacksVIP && !m.ownAddressOnly && !m.noRouteBack && !m.noTunnel && !m.viaDirector
}

// A site simulates a director with one service, its network and its clients. It is a Source and a network.
type site struct {
	Director
	host     Host
	machines []*machine
	others   []probe.MAC // further machines that have the VIP
	proxy    bool        // a router answers ARP for every address
	conns    []*connection
	samples  []lvs.Sample
	router   router
	turn     int
	syns     int // the number of SYN probes

	neverServed bool // the test sends no client first
}

type connection struct {
	lvs.Connection
	last    time.Time
	repeats int // how often its client will yet repeat the SYN
}

// newSite returns a site whose three servers are on network, such as "192.0.2.".
func newSite(method lvs.Forwarding, network string) *site {
	s := &site{host: Host{
		Name:   "director1",
		links:  map[string]link{"eth0": {probe.Link{Index: 2, MAC: probe.MAC{2, 5: 1}}, 1500, true}, "eth1": {probe.Link{Index: 3, MAC: probe.MAC{2, 5: 2}}, 1500, true}},
		routes: map[netip.Addr]route{},
		Addresses: []Address{
			{netip.PrefixFrom(director, 24), "eth0"}, {netip.MustParsePrefix("198.51.100.1/24"), "eth1"}, {netip.PrefixFrom(vip.Addr(), 32), "eth0"},
		},
	}}

	service := lvs.ServiceState{Service: lvs.Service{ServiceKey: lvs.ServiceKey{Protocol: lvs.TCP, Addr: vip, Family: lvs.IPv4}, Scheduler: "rr"}}
	for i, host := range []string{"11", "12", "13"} {
		m := &machine{addr: netip.MustParseAddr(network + host), mac: probe.MAC{2, 5: byte(11 + i)}}
		own := s.host.networkOf(m.addr)
		s.machines = append(s.machines, m)
		s.host.routes[m.addr] = route{device: own.Interface, source: own.Prefix.Addr()}
		service.Destinations = append(service.Destinations, lvs.Destination{Addr: netip.AddrPortFrom(m.addr, 80), Forwarding: method, Weight: 1})
	}

	s.Services = []lvs.ServiceState{service}
	return s
}

func (s *site) watch() *Watch {
	return &Watch{
		source: s, readHost: func() (Host, error) { return s.host, nil }, open: s.open,
		rules: ruleCache{generation: func() firewall.Generation { return firewall.Generation{Empty: true} }},
	}
}

func (s *site) open(arpOnly bool) (network, error) {
	if arpOnly {
		return arpSession{s}, nil
	}
	return s, nil
}

// An arpSession gets no answers to SYNs, like a probe.Session for ARP alone.
type arpSession struct{ *site }

func (arpSession) Knock(context.Context, []probe.SYN) map[probe.SYN]probe.Answer { return nil }

// connect sends a client's SYN to the next server. A forged one never finishes, and is never repeated.
func (s *site) connect(client netip.Addr, forged bool) {
	s.turn++
	s.Services[0].Stats.InPkts++
	s.Services[0].Stats.Conns++

	m := s.machines[s.turn%3]
	d := &s.Services[0].Destinations[s.turn%3]
	c := &connection{last: time.Now(), Connection: lvs.Connection{
		Protocol: lvs.TCP, Client: netip.AddrPortFrom(client, uint16(s.turn)), Virtual: vip, Destination: d.Addr, Forwarding: d.Forwarding, State: lvs.StateSynRecv,
	}}

	nat := d.Forwarding == lvs.Masquerade
	works := m.works() && (nat || !s.host.Holds(client)) && (!nat || !s.host.networkOf(m.addr).Prefix.Contains(client))
	if d.Forwarding == lvs.FullNAT {
		nat = true
		works = !m.off && !m.ignoresLocal
		local := append(s.Services[0].Local.Of(lvs.IPv4), s.host.routes[m.addr].source)[0]
		c.Local = netip.AddrPortFrom(local, c.Client.Port())
	}

	d.Stats.Conns++
	if works && nat {
		d.Stats.OutPkts++
		d.Stats.Rate.OutBPS = 1
	}

	switch {
	case forged:
	case works:
		c.State = lvs.StateFinWait
	default:
		c.repeats = 3
	}

	s.conns = append(s.conns, c)
}

func (s *site) Read(context.Context) (*Director, error) { return new(s.Director), nil }

func (s *site) Connections(yield func(lvs.Connection) bool) error {
	for _, c := range s.conns {
		for ; c.repeats > 0 && time.Since(c.last) >= time.Second; c.repeats-- {
			c.last = c.last.Add(time.Second)
		}

		c.Expires = lvs.DefaultTCPTimeouts[c.State] - time.Since(c.last)
		listed := c.Connection
		if s.IPVS { // as in /proc/net/ip_vs_conn
			listed.Forwarding = 0
			listed.Expires = c.Expires.Truncate(time.Second)
		}

		if c.Expires > 0 && !yield(listed) {
			break
		}
	}

	return nil
}

func (s *site) Resolve(_ context.Context, queries []probe.Query) map[probe.Query][]probe.MAC {
	owners := map[probe.Query][]probe.MAC{}
	wait := time.Duration(0)
	for _, q := range queries {
		var macs []probe.MAC
		for _, m := range s.machines {
			if !m.off && (!m.wideMask || q.Sender == probe.Stranger) && (q.Target == m.addr || q.Target == vip.Addr() && m.answersARP) {
				macs = append(macs, m.mac)
			}
		}

		if q.Target == vip.Addr() {
			macs = append(macs, s.others...)
		}
		if s.proxy || q.Target == gateway && !s.router.off {
			macs = append(macs, probe.MAC{2, 5: 254})
		}

		owners[q] = macs
		if q.Ours {
			wait = max(wait, 250*time.Millisecond)
		} else if len(macs) == 0 {
			wait = 750 * time.Millisecond
		}
	}

	time.Sleep(wait)
	return owners
}

func (s *site) Knock(_ context.Context, syns []probe.SYN) map[probe.SYN]probe.Answer {
	answers := map[probe.SYN]probe.Answer{}
	wait := time.Duration(0)
	for _, p := range syns {
		if p.Returns {
			answers[p] = s.router.echo(p)
			continue
		}

		s.syns++
		m := s.machines[slices.IndexFunc(s.machines, func(m *machine) bool { return m.mac == p.NextHop })]
		a := probe.Answer{Outcome: probe.Accepted, Link: p.Link, From: m.mac}
		switch toVIP := p.To.Addr() == vip.Addr(); {
		case toVIP && m.noTunnel && !m.noErrorsLeft:
			a.Outcome = probe.NoTunnel
		case m.silent, toVIP && (m.lacksVIP || m.ignoresDirector || m.noTunnel), p.From == vip.Addr() && m.noRouteBack,
			p.From == probe.Stranger && !m.viaDirector:
			a = probe.Answer{Outcome: probe.Silent}
			wait = 1200 * time.Millisecond
		case m.closed, toVIP && m.ownAddressOnly, s.Services[0].Protocol == lvs.UDP:
			a.Outcome = probe.Refused
		}

		answers[p] = a
	}

	time.Sleep(wait)
	return answers
}

func (*site) Port() uint16 { return 40000 }
func (*site) Close() error { return nil }
