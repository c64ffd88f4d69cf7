//go:build bench

package datapath

import (
	"cmp"
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/bench/rounds"
)

// A benchCase is one row of the table.
type benchCase struct {
	name     string
	flows    int
	forward  lvs.Forwarding
	services int    // 0: 1
	servers  int    // of each service; 0: 4
	sched    string // "": rr
	rules    int    // the number of access rules, all of which allow
	ipv6     bool
	reply    bool // the packets are the server's
	fresh    bool // every packet opens a connection
	oneArm   bool // packets leave by XDP_TX, as on a network card
	persist  bool
	spread   bool        // each flow comes from an address far from the others
	byTC     bool        // the packets come in by TC, not XDP
	base     benchBase   // an easier load that takes turns with the case
	first    int         // the number of the first service, and of the first server
	exact    bool        // with fresh: the service is never busy, as below batch_rate
	twoCPUs  bool        // with fresh: two CPUs send at the same time
	flood    bool        // with fresh: half-open connections have reached their limit
	synProxy bool        // with fresh: the SYN proxy answers
	steps    []benchStep // with fresh: the cost is that of these packets of each connection together
}

const (
	byDR      = lvs.DirectRoute
	byNAT     = lvs.Masquerade
	byFullNAT = lvs.FullNAT
	byTunnel  = lvs.Tunnel
)

// A benchGroup has the cases with one size of the connection table.
type benchGroup struct {
	capacity uint32
	rounds   int
	maps     mapGroup // the optional maps that have grown, and so the code that is loaded
	cases    []benchCase
}

var benchGroups = []benchGroup{{DefaultConnections, 5, 0, []benchCase{
	{name: "DR, 1 flow", flows: 1, forward: byDR},
	{name: "DR by XDP_TX, 1 flow", flows: 1, forward: byDR, oneArm: true},
	{name: "NAT, 1 flow", flows: 1, forward: byNAT},
	{name: "NAT reply, 1 flow", flows: 1, forward: byNAT, reply: true, servers: 1},
	{name: "IPIP, 1 flow", flows: 1, forward: byTunnel},
	{name: "IPv6 DR, 1 flow", flows: 1, forward: byDR, ipv6: true},
	{name: "IPv6 NAT, 1 flow", flows: 1, forward: byNAT, ipv6: true},
	{name: "IPv6 NAT reply, 1 flow", flows: 1, forward: byNAT, ipv6: true, reply: true, servers: 1},

	{name: "DR, 100,000 flows", flows: 100_000, forward: byDR},
	{name: "NAT, 100,000 flows", flows: 100_000, forward: byNAT},
	{name: "NAT reply, 100,000 flows", flows: 100_000, forward: byNAT, reply: true, servers: 1},
	{name: "IPv6 DR, 100,000 flows", flows: 100_000, forward: byDR, ipv6: true},

	{name: "new DR, rr", flows: 450_000, forward: byDR, fresh: true},
	{name: "new NAT, rr", flows: 450_000, forward: byNAT, fresh: true},
	{name: "new IPv6 DR, rr", flows: 450_000, forward: byDR, fresh: true, ipv6: true},
	{name: "new DR, wlc of 100", flows: 450_000, forward: byDR, fresh: true, sched: "wlc", servers: 100},
	{name: "new NAT, wlc of 1,000", flows: 450_000, forward: byNAT, fresh: true, sched: "wlc", servers: 1000},
	{name: "new DR, rr, exact", flows: 450_000, forward: byDR, fresh: true, exact: true},
	{name: "new DR, wlc, exact", flows: 450_000, forward: byDR, fresh: true, exact: true, sched: "wlc", servers: 100},
	{name: "new DR, rr, two CPUs", flows: 450_000, forward: byDR, fresh: true, twoCPUs: true, base: oneCPU},
	{name: "new DR, wrr, two CPUs", flows: 450_000, forward: byDR, fresh: true, twoCPUs: true, base: oneCPU, sched: "wrr"},
	{name: "new DR, mh, two CPUs", flows: 450_000, forward: byDR, fresh: true, twoCPUs: true, base: oneCPU, sched: "mh"},
	{name: "new DR, wlc, two CPUs", flows: 450_000, forward: byDR, fresh: true, twoCPUs: true, base: oneCPU, sched: "wlc"},
	{name: "flood, DR, mh", flows: 450_000, forward: byDR, fresh: true, flood: true, base: newConnection, sched: "mh"},
	{name: "flood, IPIP, mh", flows: 450_000, forward: byTunnel, fresh: true, flood: true, base: newConnection, sched: "mh"},
	{name: "flood, DR, wlc", flows: 450_000, forward: byDR, fresh: true, flood: true, base: newConnection, sched: "wlc"},
	{name: "whole DR connection", flows: 450_000, forward: byDR, fresh: true, steps: shortDR},
	{name: "whole NAT connection", flows: 450_000, forward: byNAT, fresh: true, steps: shortNAT, servers: 1},
}}, {DefaultConnections, 3, 0, []benchCase{
	{name: "1,000 clients", flows: 1000, forward: byDR, spread: true},
	{name: "1,000 persistent clients", flows: 1000, forward: byDR, spread: true, persist: true},
	{name: "1,000 clients, rules", flows: 1000, forward: byDR, spread: true, rules: 100_000, base: withoutRules},
	{name: "NAT, 1,000 servers", flows: 1000, forward: byNAT, servers: 1000, base: oneFlow},
	{name: "100,000 services", flows: 1, forward: byDR, services: 100_000, servers: 1},

	{name: "TC: DR, 1 flow", flows: 1, forward: byDR, byTC: true},
	{name: "TC: NAT, 1 flow", flows: 1, forward: byNAT, byTC: true},
	{name: "TC: NAT reply, 1 flow", flows: 1, forward: byNAT, reply: true, servers: 1, byTC: true},
	{name: "TC: IPv6 DR, 1 flow", flows: 1, forward: byDR, ipv6: true, byTC: true},
	{name: "TC: DR, 100,000 flows", flows: 100_000, forward: byDR, byTC: true},
	{name: "TC: new DR, rr", flows: 450_000, forward: byDR, fresh: true, byTC: true},
}}, {DefaultConnections, 3, groupFullNATMaps, []benchCase{
	{name: "FULLNAT, 1 flow", flows: 1, forward: byFullNAT, servers: 1, base: asNAT},
	{name: "FULLNAT reply, 1 flow", flows: 1, forward: byFullNAT, servers: 1, reply: true, base: asNAT},
	{name: "FULLNAT, 100,000 flows", flows: 100_000, forward: byFullNAT, base: asNAT},
	{name: "new FULLNAT, rr", flows: 450_000, forward: byFullNAT, fresh: true, servers: 32, base: asNAT},
	{name: "new FULLNAT, two CPUs", flows: 450_000, forward: byFullNAT, fresh: true, servers: 32, twoCPUs: true, base: oneCPU},
}}, {DefaultConnections, 3, groupSpliceMaps, []benchCase{
	{name: "SYN proxy, a SYN", flows: 450_000, forward: byNAT, fresh: true, synProxy: true},
}}, {1 << 22, 3, 0, []benchCase{
	{name: "DR, 4,000,000 flows", flows: 4_000_000, forward: byDR},
	{name: "IPv6 DR, 4,000,000 flows", flows: 4_000_000, forward: byDR, ipv6: true},
	{name: "TC: DR, 4,000,000 flows", flows: 4_000_000, forward: byDR, byTC: true},
}}}

// complete fills in a case's defaults, and scales it.
func (c benchCase) complete(o rounds.Options) benchCase {
	c.flows = o.Scale(c.flows)
	c.services = o.Scale(c.services)
	c.servers = cmp.Or(c.servers, 4)
	c.sched = cmp.Or(c.sched, "rr")
	if c.rules > 0 {
		c.rules = o.Scale(c.rules)
	}

	return c
}

// memoryBound reports whether the case's connections are too many for the CPU's nearest caches.
func (c benchCase) memoryBound() bool { return c.flows > 10_000 }

func (c benchCase) family() family {
	if c.ipv6 {
		return families[1]
	}
	return families[0]
}

// packetsEach returns how many packets one measured cost is for.
func (c benchCase) packetsEach() int { return max(1, len(c.steps)) }

func (c benchCase) hook() benchHook {
	if c.byTC {
		return benchTC
	}
	return benchXDP
}

// outcome returns the counter in which the case's requests or replies must end.
func (c benchCase) outcome(reply bool) string {
	switch {
	case c.flood:
		return "forward stateless"
	case c.synProxy:
		return "answer syn_cookie"
	case c.forward == byFullNAT && reply:
		return "forward fullnat_out"
	case c.forward == byFullNAT:
		return "forward fullnat_in"
	case reply:
		return "forward masq_out"
	case c.forward == byNAT:
		return "forward masq_in"
	case c.forward == byTunnel:
		return "forward tunnel"
	}

	return "forward route"
}

// service returns service number i. The packets are for the first.
func (c benchCase) service(i int) lvs.Service {
	s := lvs.Service{Scheduler: c.sched}
	s.Protocol = lvs.TCP
	s.Family = lvs.IPv4
	s.Addr = nthEndpoint(c.family().vip, c.first+i, 100)
	if c.ipv6 {
		s.Family = lvs.IPv6
	}
	if c.sched == "mh" {
		s.Flags = lvs.SchedFlag2 // mh-port: the clients have few addresses
	}

	if c.synProxy {
		s.Flags = lvs.SynProxy
	}

	if c.persist {
		s.Flags = lvs.Persistent
		s.Timeout = 300 * time.Second
		s.Netmask = netip.MustParseAddr("255.255.255.255")
	}

	return s
}

// server returns server number i. The rig knows 240 neighbours, so more servers differ in the port, which takes NAT.
func (c benchCase) server(i int) lvs.Destination {
	d := lvs.Destination{Addr: nthEndpoint(c.family().server, c.first+i, 240), Forwarding: c.forward, Weight: 1}
	if c.sched == "wrr" {
		d.Weight += int32(i)
	}
	return d
}

func (c benchCase) accessRules() []lvs.AccessRule {
	rules := manyAccessRules(c.rules)
	for i := range rules {
		rules[i].Deny = false
	}
	return rules
}
