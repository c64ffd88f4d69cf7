package firewall

import (
	"slices"
	"strings"
)

// nftFields maps the left side of a match to the field that it reads.
var nftFields = map[string]field{
	"ip saddr":      source,
	"ip6 saddr":     source,
	"ip daddr":      destination,
	"ip6 daddr":     destination,
	"tcp sport":     sourcePort,
	"udp sport":     sourcePort,
	"sctp sport":    sourcePort,
	"th sport":      sourcePort,
	"tcp dport":     port,
	"udp dport":     port,
	"sctp dport":    port,
	"th dport":      port,
	"meta l4proto":  protocol,
	"ip protocol":   protocol,
	"ip6 nexthdr":   protocol,
	"meta nfproto":  family,
	"meta protocol": family,
	"meta iifname":  inInterface,
	"meta iif":      inInterface,
	"meta mark":     mark,
	"ct state":      ctState,
	"ct status":     ctStatus,
	"tcp flags":     tcpFlags,
	"ip frag-off":   fragment,
}

// nftConstants maps the left side of a match to the value that it has for every packet to a VIP.
var nftConstants = map[string]string{
	"meta pkttype":   "host",
	"fib daddr type": "local",
	"meta oifname":   "",
	"meta oif":       "",
}

// maxKeys is the most fields that the kernel can concatenate.
const maxKeys = 16

// An nftKey is the left side of a match.
type nftKey struct {
	name    string // as nft prints it, such as "ip saddr"
	field   field
	mask    uint32
	implied []condition // "tcp dport" matches TCP only, also if the match is negated
}

func parseKey(v any) nftKey {
	kind, body := only(v)
	k := nftKey{name: kind, mask: allBits}
	switch kind {
	case "&":
		sides := list(body)
		if len(sides) != 2 {
			return k
		}

		k = parseKey(sides[0])
		mask, ok := nftBits(k.field, sides[1])
		k.mask &= mask

		if !ok || k.field < sourcePort {
			k.name = "a part of " + strings.TrimPrefix(k.name, "a part of ")
			k.field = unknownField
		}

		return k

	case "payload":
		header := str(get(body, "protocol"))
		k.name = header + " " + str(get(body, "field"))
		k.implied = impliedBy(header)

	case "meta", "ct":
		k.name += " " + str(get(body, "key"))
		if k.name == "ct status" {
			k.implied = []condition{equals(ctState, stateNew)}
		}

	case "exthdr":
		if get(body, "field") != nil {
			k.implied = []condition{always(false)}
		}

	case "fib":
		words := []string{kind}
		for _, flag := range list(get(body, "flags")) {
			words = append(words, str(flag))
		}
		k.name = strings.Join(append(words, str(get(body, "result"))), " ")
	}

	k.field = nftFields[k.name]
	return k
}

// impliedBy returns the conditions under which a packet has the header.
func impliedBy(header string) []condition {
	if n, ok := symbols[family][header]; ok {
		return []condition{equals(family, n)}
	}

	if slices.Contains([]string{"tcp", "udp", "sctp", "icmp", "icmpv6", "igmp", "udplite", "dccp", "ah", "esp", "comp", "gre"}, header) {
		n, _ := protocol.number(header)
		return []condition{equals(protocol, n)}
	}

	return nil
}

// match returns the conditions of "LEFT OP RIGHT".
func (b *nftBuilder) match(op string, left, right any) (all []condition) {
	parts := []any{left}
	if kind, body := only(left); kind == "concat" {
		parts = list(body)
	}

	var keys []nftKey
	for _, part := range parts {
		k := parseKey(part)
		keys = append(keys, k)
		all = append(all, k.implied...)
	}

	b.left.spend(len(keys))
	if len(keys) == 1 {
		if c, ok := keys[0].special(op, right); ok {
			return append(all, c)
		}
	}

	isLookup := op == "==" || op == "!=" || op == "in"
	if len(keys) == 0 || len(keys) > maxKeys || !isLookup {
		return append(all, unknown("it compares in a way that Drover can't (%s)", op))
	}

	return append(all, b.lookup(keys, right).negated(op == "!="))
}

// special handles the matches that are not a lookup among values: flags, order, and the route back to the source.
func (k nftKey) special(op string, right any) (condition, bool) {
	if strings.HasPrefix(k.name, "fib saddr ") &&
		(strings.HasSuffix(k.name, " oif") || strings.HasSuffix(k.name, " check")) {
		exists, ok := right.(bool)
		ok = (ok || str(right) == "0") && (op == "==" || op == "!=")
		return condition{field: returnPath, not: exists == (op == "!=")}, ok
	}

	n, ok := nftBits(k.field, right)
	if !ok || k.field < sourcePort {
		return condition{}, false
	}

	above := condition{field: k.field, mask: k.mask, values: &values{spans: []span{{n, allBits}}}}
	below := condition{field: k.field, mask: k.mask, values: &values{spans: []span{{0, n}}}}
	switch op {
	case "in":
		return hasAny(k.field, k.mask&n), k.field == ctState || k.field == ctStatus || k.field == tcpFlags
	case "!":
		return masked(k.field, k.mask&n, 0), true
	case ">=", "<":
		return above.negated(op == "<"), true
	case "<=", ">":
		return below.negated(op == ">"), true
	}

	return condition{}, false
}

// nftBits parses a number, a name, or a list of flags.
func nftBits(f field, v any) (bits uint32, ok bool) {
	parts, isList := v.([]any)
	if kind, body := only(v); kind == "|" {
		parts, isList = body.([]any)
	}

	if !isList {
		return f.number(str(v))
	}

	for _, part := range parts {
		bit, ok := nftBits(f, part)
		if !ok {
			return 0, false
		}
		bits |= bit
	}

	return bits, len(parts) > 0
}
