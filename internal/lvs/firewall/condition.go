package firewall

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"go4.org/netipx"

	"github.com/drover-lvs/drover/internal/lvs"
)

// A field is the part of a packet that a condition tests.
type field int

const (
	unknownField field = iota // we can't tell whether the condition holds
	constant                  // holds for every ordinary packet to a VIP
	returnPath                // the route to the source uses the incoming interface
	anyOf
	source
	destination
	inInterface
	sourcePort
	port
	protocol
	family
	mark
	ctState
	ctStatus
	tcpFlags
	fragment // IPv4's flags and fragment offset
)

// The conntrack states, as the kernel's bits.
const (
	stateInvalid   = 1
	stateNew       = 8
	stateUntracked = 64
)

const allBits = ^uint32(0)

// symbols holds the names that nft and iptables print for a field's values, in lower case.
var symbols = map[field]map[string]uint32{
	protocol: {
		"tcp":       uint32(lvs.TCP),
		"udp":       uint32(lvs.UDP),
		"sctp":      uint32(lvs.SCTP),
		"icmp":      1,
		"ipv6-icmp": 58,
		"vrrp":      VRRP,
	},
	family: {
		"ipv4": uint32(lvs.IPv4),
		"ip":   uint32(lvs.IPv4),
		"ipv6": uint32(lvs.IPv6),
		"ip6":  uint32(lvs.IPv6),
		"arp":  0,
	},
	ctState: {
		"invalid":     stateInvalid,
		"established": 2,
		"related":     4,
		"new":         stateNew,
		"untracked":   stateUntracked,
		"snat":        128,
		"dnat":        256,
	},
	ctStatus: {"expected": 1, "seen-reply": 2, "assured": 4, "confirmed": 8, "snat": 16, "dnat": 32, "dying": 512},
	tcpFlags: {
		"none": 0,
		"fin":  1,
		"syn":  2,
		"rst":  4,
		"psh":  8,
		"ack":  16,
		"urg":  32,
		"ecn":  64,
		"cwr":  128,
		"all":  63,
	},
}

// otherProtocol stands for every named protocol that no service can have.
const otherProtocol = 255

// A condition holds if a field of the packet has one of the values.
type condition struct {
	field   field
	not     bool
	mask    uint32  // applied to a number before the comparison
	*values         // rules share the values of a named set
	problem string  // for unknownField
	out     *values // for a constant that tests the outgoing interface, which an incoming packet lacks: the names
}

// values holds what a condition compares with. Its field decides which list is used.
type values struct {
	prefixes     []netip.Prefix
	spans        []span
	names        []string // a final * matches any rest
	alternatives [][]condition
}

// A span is the numbers from first to last, inclusive.
type span struct{ first, last uint32 }

func (v *values) size() int {
	if v == nil {
		return 0
	}
	return len(v.prefixes) + len(v.spans) + len(v.names) + len(v.alternatives)
}

func unknown(format string, args ...any) condition {
	return condition{problem: fmt.Sprintf(format, args...)}
}

func always(holds bool) condition { return condition{field: constant, not: !holds} }

func equals(f field, n uint32) condition { return masked(f, allBits, n) }

func masked(f field, mask, n uint32) condition {
	return condition{field: f, mask: mask, values: &values{spans: []span{{n, n}}}}
}

// hasAny returns a condition that holds if one of the bits is set.
func hasAny(f field, bits uint32) condition { return masked(f, bits, 0).negated(true) }

func (c condition) negated(not bool) condition {
	c.not = c.not != not
	return c
}

// tests reports whether the condition reads the field. All alternatives of nft's concatenations read the same fields.
func (c condition) tests(f field) bool {
	if c.field == f {
		return true
	}
	if c.field != anyOf || len(c.alternatives) == 0 {
		return false
	}

	return slices.ContainsFunc(c.alternatives[0], func(part condition) bool { return part.field == f })
}

// number parses a number or a name for one.
func (f field) number(text string) (uint32, bool) {
	if n, ok := symbols[f][strings.ToLower(text)]; ok {
		return n, true
	}

	n, err := strconv.ParseUint(text, 0, 32)
	if err != nil && f == protocol && text != "" {
		return otherProtocol, true
	}

	return uint32(n), err == nil
}

// addAddresses adds an address, a prefix or a range ("A-B"), and reports whether text is one of these.
func (v *values) addAddresses(text string) bool {
	if a, err := netip.ParseAddr(text); err == nil {
		v.prefixes = append(v.prefixes, netip.PrefixFrom(a, a.BitLen()))
	} else if p, err := netip.ParsePrefix(text); err == nil {
		v.prefixes = append(v.prefixes, p.Masked())
	} else if r, err := netipx.ParseIPRange(text); err == nil {
		v.prefixes = r.AppendPrefixes(v.prefixes)
	} else {
		return false
	}

	return true
}

func (v *values) hasName(name string) bool {
	return slices.ContainsFunc(v.names, func(pattern string) bool {
		start, wild := strings.CutSuffix(pattern, "*")
		return pattern == name || wild && strings.HasPrefix(name, start)
	})
}

// eachCondition calls visit for the rules' conditions and their alternatives. It visits shared values once.
func eachCondition(rules []*rule, visit func(condition)) {
	seen := map[*values]bool{}
	var each func([]condition)
	each = func(conditions []condition) {
		for _, c := range conditions {
			if c.size() > 1 && seen[c.values] {
				continue
			}
			if c.size() > 1 {
				seen[c.values] = true
			}

			visit(c)
			if c.field == anyOf {
				for _, alternative := range c.alternatives {
					each(alternative)
				}
			}
		}
	}

	for _, r := range rules {
		each(r.conditions)
	}
}
