package verdict

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/lab"
)

// drawFilter draws one rule of nftables: a direction, a hook that sees it, whose packets, which of them, and an action.
func drawFilter(d dice, s Site) Change {
	machines := d.machines(s)
	node := machines[0]
	requests := d.percent(55)
	hook := pick(d, hooks(node, requests)...)

	match := strings.TrimSpace(drawFlow(d, s, node, requests) + " " + drawPackets(d, s))
	if d.percent(8) {
		match = inFamily(s, "meta l4proto icmp", "icmpv6 type { destination-unreachable, packet-too-big, echo-request }")
	}

	action := "drop"
	if !slices.Contains([]string{"postrouting", "egress"}, hook) {
		actions := []string{"drop", "drop", "reject", "reject with icmpx admin-prohibited"}
		if s.speaks(overTCP) {
			actions = append(actions, "meta l4proto tcp reject with tcp reset")
		}

		action = pick(d, actions...)
	}
	if hook == "egress" && strings.Contains(match, "ct state") { // that hook has no conntrack
		hook = "postrouting"
	}

	family := "inet"
	if hook == "egress" {
		family = "netdev"
		hook = "egress device " + s.device(node, pick(d, s.networksOf(node)...))
	}

	return script(machines, Filter, "nft 'table %s drawn { chain c { type filter hook %s priority 0; %s %s; }; }'",
		family, hook, match, action)
}

// hooks returns the hooks that requests, or else replies, pass on a plain Linux machine in the node's place.
func hooks(node string, requests bool) []string {
	switch {
	case node == lab.Gate:
		return []string{"prerouting", "forward", "forward", "postrouting"}
	case node == lab.Director:
		return []string{"prerouting", "input", "forward", "output", "egress", "egress"}
	case requests == isServer(node):
		return []string{"prerouting", "input", "input"}
	}

	return []string{"output", "output", "postrouting"}
}

// drawFlow draws a match for the addresses or the port of requests, or else of replies.
func drawFlow(d dice, s Site, node string, requests bool) string {
	ip := inFamily(s, "ip", "ip6")
	near := "daddr"
	far := "saddr"
	service := fmt.Sprint(s.transport(), " dport ", s.port())
	if !requests {
		near, far = far, near
		service = fmt.Sprint(s.transport(), " sport ", s.port())
	}

	director := s.addressesOf(lab.Director)
	flows := []string{service, fmt.Sprintf("%s %s != { %v, %v } %s",
		ip, far, director[0], director[len(director)-1], service)}
	if !isServer(node) || s.Mode != lab.FNAT {
		flows = append(flows, fmt.Sprintf("%s %s %v", ip, far, d.clients(s)), fmt.Sprintf("%s %s %v %s", ip, far, d.clients(s), service))
	}
	if !isServer(node) || !s.Mode.Translates() {
		flows = append(flows, fmt.Sprintf("%s %s %v", ip, near, s.vip()))
	}
	if node != lab.Client && d.percent(50) {
		flows = append(flows, fmt.Sprintf("%s %s %v", ip, far, director[len(director)-1]), fmt.Sprintf("%s %s %v", ip, near, s.server(pick(d, s.Servers...))))
	}

	return pick(d, flows...)
}

// drawPackets draws a match for some packets of a flow. The empty match selects all.
func drawPackets(d dice, s Site) string {
	if d.percent(50) {
		return ""
	}

	matches := []string{
		fmt.Sprint("meta length > ", d.between(100, 1400)),
		fmt.Sprint("meta length > ", d.between(100, 1400)),
		fmt.Sprint("numgen random mod 100 < ", pick(d, 2, 30, 60, 80)),
		fmt.Sprintf("limit rate over %d/second", pick(d, 2, 10, 1000)),
		"ct state " + pick(d, "new", "invalid", "established"),
	}

	if s.speaks(overTCP) {
		matches = append(matches,
			"tcp flags & syn == syn",
			"tcp flags & syn == 0",
			"tcp flags & psh == psh",
			"tcp flags & (fin | rst) != 0",
		)
	}

	return pick(d, matches...)
}
