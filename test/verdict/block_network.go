package verdict

import (
	"fmt"
	"net/netip"

	"github.com/drover-lvs/drover/internal/lab"
)

// drawRoute draws a destination that a machine needs, and a route or a rule for it.
func drawRoute(d dice, s Site) Change {
	machines := d.machines(s)
	node := machines[0]
	server := single(s.server(pick(d, s.Servers...))).String()

	director := single(s.host(frontNet, directorHost)).String()
	vip := single(s.vip()).String()
	clients := d.clients(s).String()
	var to string
	switch node {
	case lab.Client:
		to = pick(d, vip, "default")
	case lab.Gate:
		to = pick(d, vip, vip, server, director, s.outsiders(0, d.between(6, 7)).String())
	case lab.Director:
		to = pick(d, "default", clients, server)
	default:
		to = pick(d, "default", "default", clients, clients, director, single(s.host(frontNet, localHost)).String())
	}

	network := pick(d, s.networksOf(node)...)
	via := s.host(network, nobodyHost)
	if network != clientsNet && node != lab.Director && d.percent(40) && s.Layout != lab.Remote {
		via = s.host(network, directorHost)
	}

	switch kind := d.IntN(10); {
	case kind < 3 && to == "default":
		return script(machines, Route, "%s route flush exact %s", s.ip(), inFamily(s, "0.0.0.0/0", "::/0"))
	case kind < 5:
		return script(machines, Route, "%s route replace %s %s",
			s.ip(), pick(d, "blackhole", "unreachable", "prohibit"), to)
	case kind < 6 && to != "default":
		return script(machines, Route, "%s rule add to %s %s", s.ip(), to, pick(d, "blackhole", "prohibit"))
	}

	return script(machines, Route, "%s route replace %s via %v dev %s onlink", s.ip(), to, via, s.device(node, network))
}

// drawAddress removes an address, adds one that belongs elsewhere, or takes a link down.
func drawAddress(d dice, s Site) Change {
	machines := d.machines(s)
	node := machines[0]
	vip := single(s.vip())
	network := pick(d, s.networksOf(node)...)

	device := s.device(node, network)
	add := func(fact Fact, p netip.Prefix, device string) Change {
		return script(machines, fact, "ip address replace %v dev %s%s", p, device, inFamily(s, "", " nodad"))
	}
	choices := []Change{
		script(machines, LinkDown, "ip link set %s down", device),
		script(machines, Address, "%s address flush dev %s scope global", s.ip(), device),
		add(Address, netip.PrefixFrom(s.host(clientsNet, nobodyHost), s.network(clientsNet).Bits()), device),
		add(SecondVIP, vip, device),
	}

	switch {
	case node == lab.Director:
		choices = append(choices, script(machines, NoVIP, "ip address del %v dev eth0", vip))
		choices[3] = add(Address, single(s.server(pick(d, s.Servers...))), device)
		if s.Service.LocalAddress {
			choices = append(choices, script(machines, Address, "%s address flush to %v",
				s.ip(), s.host(frontNet, localHost)))
		}
	case isServer(node) && !s.Mode.Translates():
		lose := script(machines, NoVIP, "ip address del %v dev lo", vip)
		wide := add(VIPMask, netip.PrefixFrom(s.vip(), s.network(frontNet).Bits()), "lo")
		wide.Script = lose.Script + "; " + wide.Script
		choices = append(choices, lose, lose, lose, wide)
	case isServer(node):
		choices = append(choices, add(Address, single(s.gateway(node)), "lo"))
	}

	return pick(d, choices...)
}

// drawNeighbour adds a wrong neighbour entry to a machine, or keeps it from learning any.
func drawNeighbour(d dice, s Site) Change {
	machines := d.machines(s)
	node := machines[0]
	network := pick(d, s.networksOf(node)...)
	if d.percent(15) {
		return script(machines, Neighbour, "ip link set %s arp off; ip neighbour flush all", s.device(node, network))
	}

	var neighbours []netip.Addr
	if node == lab.Gate {
		neighbours = []netip.Addr{s.vip(), s.vip(), s.vip(), s.host(frontNet, directorHost)}
	} else {
		neighbours = []netip.Addr{s.gateway(node), s.gateway(node)}
	}

	if isServer(node) {
		neighbours = append(neighbours, s.host(network, directorHost))
	} else {
		neighbours = append(neighbours, s.server(pick(d, s.Servers...)))
	}

	neighbour := pick(d, neighbours...)
	for _, n := range s.networksOf(node) {
		if s.network(n).Contains(neighbour) {
			network = n
		}
	}

	mac := fmt.Sprintf("02:00:00:00:%02x:%02x", network, pick(d, nobodyHost, nobodyHost, 11)) // nobody's, or rs1's
	return script(machines, Neighbour, "ip neighbour replace %v lladdr %s nud permanent dev %s",
		neighbour, mac, s.device(node, network))
}

// drawMTU changes the MTU of a machine's interface, or of its switch port.
func drawMTU(d dice, s Site) Change {
	machines := d.machines(s)
	node := machines[0]

	device := s.device(node, pick(d, s.networksOf(node)...))
	mtu := pick(d, inFamily(s, 576, 1280), 1300, 1400, 1450, 1492)
	if d.percent(40) {
		return script(machines, MTU, "ip link set %s mtu %d", device, pick(d, mtu, mtu, mtu, 9000))
	}

	c := Change{Machines: machines, Fact: MTU, ScriptOn: lab.Segment}
	for _, machine := range machines {
		c.Script += fmt.Sprintf("ip link set %s-%s mtu %d; ", machine, device, mtu)
	}

	return c
}

// drawSysctl changes a setting of IP, ARP or TCP.
func drawSysctl(d dice, s Site) Change {
	machines := d.machines(s)
	set := func(fact Fact, setting string) Change { return script(machines, fact, "sysctl -qw net.%s", setting) }
	choices := []Change{
		set(Sysctl, inFamily(s, "ipv4.ip_default_ttl=", "ipv6.conf.eth0.hop_limit=")+pick(d, "1", "1", "2")),
		set(Sysctl, "ipv4."+pick(d, "tcp_timestamps=0", "tcp_sack=0", "tcp_syncookies=2", "tcp_ecn=1", "tcp_window_scaling=0", "tcp_rfc1337=1")),
		inFamily(s, set(RPFilter, "ipv4.conf.all.rp_filter=1"), set(Address, "ipv6.conf.eth0.disable_ipv6=1")),
	}

	if s.Family == lab.V4 {
		fact := Neighbour
		value := "8"
		if isServer(machines[0]) && !s.Mode.Translates() && d.percent(70) {
			fact = AnswersARP
			value = "0"
		}

		choices = append(choices, set(fact, fmt.Sprintf("ipv4.conf.all.arp_ignore=%s net.ipv4.conf.eth0.arp_ignore=%[1]s", value)))
	}

	if machines[0] == lab.Gate || machines[0] == lab.Director {
		off := set(NoForwarding, inFamily(s, "ipv4.ip_forward=0", "ipv6.conf.all.forwarding=0"))
		choices = append(choices, off, off, off)
	}

	return pick(d, choices...)
}
