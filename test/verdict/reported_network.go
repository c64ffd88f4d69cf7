package verdict

import (
	"fmt"
	"net/netip"

	"github.com/drover-lvs/drover/internal/lab"
)

// siteMachines draws the router, the director, one server or all servers.
func (d dice) siteMachines(s Site) []string {
	return pick(d, []string{lab.Gate}, []string{lab.Gate}, onDirector, d.servers(s), d.servers(s), d.servers(s))
}

// drawConntrack leaves room for a few more connections in a machine's conntrack table, which then drops new ones.
// nf_conntrack_max would limit the whole host, so a set of nftables stands in for the table.
//
// https://github.com/kubernetes/kubernetes/issues/71261
func drawConntrack(d dice, s Site) Change {
	const syn = "tcp flags & (syn | ack) == syn"
	key := inFamily(s, "ip", "ip6") + " saddr . tcp sport"
	rules := fmt.Sprintf("tcp dport %d accept; %s add @flows { %s } accept; %[2]s drop;", hookPort, syn, key)

	return script(d.siteMachines(s), Filter, "nft 'table inet conntrack { "+
		"set flows { typeof %s; size %d; flags dynamic, timeout; timeout %ds; }; "+
		"chain in { type filter hook prerouting priority -200; %s }; chain out { type filter hook output priority -200; %[4]s }; }'",
		key, d.between(2, 20), pick(d, 10, 120, 120), rules)
}

// drawSNAT makes the router masquerade the clients, with too few ports for connections that last some seconds.
//
// https://github.com/jnoller/kubernaughty/issues/48
func drawSNAT(d dice, s Site) Change {
	first := d.between(20000, 60000)
	c := script([]string{lab.Gate}, SourceNAT,
		"nft 'table inet source { chain c { type nat hook postrouting priority 100; %s saddr %v tcp dport %d masquerade to :%d-%d; }; }'",
		inFamily(s, "ip", "ip6"), d.clients(s), s.port(), first, first+pick(d, 1, 2, 4, 8))
	return c.withIdle(d.between(2, 4))
}

// drawDNAT adds a port mapping, as for a container, that also catches the service's requests. Its target is gone.
//
// https://github.com/kubernetes/kubernetes/issues/72522
func drawDNAT(d dice, s Site) Change {
	machines := d.siteMachines(s)
	node := machines[0]
	ip := inFamily(s, "ip", "ip6")
	match := fmt.Sprint(ip, " daddr ", s.vip())
	if isServer(node) && s.Mode.Translates() || node != lab.Gate && d.percent(40) {
		match = "fib daddr type local"
	}

	networks := s.networksOf(node)
	gone := netip.AddrPortFrom(s.host(networks[len(networks)-1], nobodyHost), s.port())
	return script(machines, Filter, "nft 'table inet mapping { chain c { type nat hook prerouting priority -100; %s %s dport %d %s; }; }'",
		match, s.transport(), s.port(), pick(d, fmt.Sprint("redirect to :", d.between(8000, 8999)), fmt.Sprint("dnat ", ip, " to ", gone)))
}

// drawPolicy sends replies to a second routing table, whose gateway does not deliver them. The main table stays right.
//
// https://github.com/metallb/metallb/issues/610
func drawPolicy(d dice, s Site) Change {
	machines := d.siteMachines(s)
	node := machines[0]
	selector := fmt.Sprint("from ", s.vip())
	if isServer(node) && s.Mode.Translates() {
		selector = "from all"
	}
	if selector == "from all" || d.percent(30) {
		selector += fmt.Sprint(" ipproto ", s.transport(), " sport ", s.port())
	}

	network := pick(d, s.networksOf(node)...)
	return script(machines, Route, "%s route add default via %v dev %s onlink table %d; %[1]s rule add %[5]s lookup %[4]d",
		s.ip(), s.host(network, nobodyHost), s.device(node, network), d.between(10, 200), selector)
}

// drawShaper adds a queue to an interface that drops much or most of what the machine sends.
//
// https://github.com/kubernetes/kubernetes/issues/25092
func drawShaper(d dice, s Site) Change {
	machines := d.siteMachines(s)
	return script(machines, Shaper, "tc qdisc replace dev %s root tbf rate %dkbit burst 4kb limit %dkb",
		s.device(machines[0], pick(d, s.networksOf(machines[0])...)), pick(d, 8, 32, 64, 128, 256), pick(d, 4, 16, 64))
}

// drawMAC leaves a macvlan device on a server, with the MAC address of the director or the router.
// The device keeps asking for a neighbour, so the switch keeps learning the wrong port.
//
// https://github.com/harvester/harvester/issues/11122
func drawMAC(d dice, s Site) Change {
	owner := pick(d, directorHost, directorHost, routerHost)
	switch s.Layout {
	case lab.Remote:
		owner = routerHost
	case lab.Gateway:
		owner = directorHost
	}

	return script([]string{pick(d, s.Servers...)}, SecondMAC, "ip link add twin link eth0 address 02:00:00:00:%02x:%02x up type macvlan; "+
		"sysctl -qw net.ipv4.conf.twin.arp_ignore=1 net.ipv4.neigh.twin.mcast_solicit=100000 net.ipv4.neigh.twin.retrans_time_ms=%d; "+
		"ip neighbour add 192.0.2.%d dev twin use", s.serverNet(), owner, pick(d, 20, 100, 500), nobodyHost)
}
