package vrrpconf

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
)

// A Route is a line of virtual_routes or static_routes, as ip route add takes it.
type Route struct {
	At     syntax.Position
	Type   string // "unicast", "blackhole", "unreachable", "prohibit", ...
	To     netip.Prefix
	Device string
	Words  []string // the whole line
	IPOptions
}

func routes(at func(*Builder) *[]Route) readFunc {
	readLine := func(b *Builder, s *syntax.Statement) {
		if r, ok := b.readRoute(s); ok {
			*at(b) = append(*at(b), r)
		}
	}
	return func(b *Builder, s *syntax.Statement) { parse.List(b, s, readLine) }
}

var routeTypes = strings.Fields("unicast local broadcast multicast throw unreachable prohibit blackhole nat")

// routeFlags are the options of a route that take no value.
var routeFlags = strings.Fields("to nexthop onlink no_track add append prepend")

// routeNumbers lists the route options that take a number, optionally preceded by "lock".
var routeNumbers = strings.Fields("priority metric preference mtu advmss hoplimit reordering window cwnd ssthresh " +
	"initcwnd initrwnd quickack fastopen_no_cookie weight")

// routeWords are the options of a route that take one non-numeric value. encap is handled separately: it takes the rest
// of the line.
var routeWords = strings.Fields("table tos dsfield protocol proto realms rtt rttvar rto_min expires features congctl " +
	"pref scope vrf ttl-propagate track_group")

// routeLockable are the routeWords whose value may be preceded by "lock".
var routeLockable = strings.Fields("rtt rttvar rto_min congctl")

// oldRouteWords maps outdated words, which keepalived accepts with a warning, to their replacements. "or" introduces
// another next hop.
var oldRouteWords = map[string]string{"gw": "via", "or": "nexthop"}

// A routeBuild is a route that is still being parsed. Its Words are rewritten into the syntax of ip route.
type routeBuild struct {
	Route
	bits      int // the length of its addresses, 32 or 128; 0: not known
	defaultAt int // 1 + the index of "default" in Words, whose family follows the other addresses; 0: none
}

// readRoute reads "[TYPE] [to] PREFIX [via ADDRESS] [dev NAME] [OPTION VALUE] ... [nexthop ...] ...".
func (b *Builder) readRoute(s *syntax.Statement) (Route, bool) {
	r := &routeBuild{Route: Route{At: s.At, Type: "unicast"}}
	for rest := s.Words; len(rest) > 0; {
		used, ok := b.routeWord(s, r, rest)
		if !ok {
			return r.Route, false
		}
		rest = rest[min(used, len(rest)):]
	}

	if r.defaultAt > 0 {
		r.To = netip.PrefixFrom(netip.IPv4Unspecified(), 0)
		if r.bits == 128 {
			r.To = netip.PrefixFrom(netip.IPv6Unspecified(), 0)
			r.Words[r.defaultAt-1] = r.To.String()
		}
	}

	if !r.To.IsValid() {
		b.Errorf(s, "expected a destination: the route is not used")
		return r.Route, false
	}

	r.IPOptions = splitIPOptions(r.Words)
	r.TrackGroup = b.trackGroup(s, r.TrackGroup)

	if r.Device == "" && !r.NoTrack {
		b.Warn(s.At, s.Keyword(), "without dev it can't be tracked: if it is removed, the state does not change")
	}

	return r.Route, true
}

// routeWord parses the first option in rest with its values, and returns how many words it consumed.
func (b *Builder) routeWord(s *syntax.Statement, r *routeBuild, rest []string) (used int, ok bool) {
	word := rest[0]
	value := ""
	if len(rest) > 1 {
		value = rest[1]
	}

	if now, old := oldRouteWords[word]; old {
		b.Errorf(s, "%s is outdated: use %s", word, now)
		word = now
	}

	// ip route wants "via A or B" as "nexthop via A nexthop via B".
	beginsAlternative := word == "nexthop" && rest[0] == "or" || word == "via" && slices.Contains(s.Words, "or")
	if beginsAlternative {
		r.Words = append(r.Words, "nexthop")
		word = "via"
	}

	used = 2
	switch {
	case word == "src" || word == "via" || word == "from":
		return b.routeAddress(s, r, word, rest[1:])

	case word == "inet":
		return 1, b.routeFamily(s, r, word, 32)
	case word == "inet6":
		return 1, b.routeFamily(s, r, word, 128)

	case slices.Contains(routeTypes, word):
		r.Type = word
		used = 1

	case slices.Contains(routeFlags, word):
		used = 1

	case word == "dev" || word == "oif":
		b.usesInterface(s, value)
		if !slices.Contains(s.Words, "nexthop") { // with several next hops, the route has no single device
			r.Device = value
		}

	case slices.Contains(routeNumbers, word):
		if value == "lock" && len(rest) > 2 {
			value = rest[2]
			used = 3
		}

		n, ok := b.NumberIn(s, value, 0, 1<<32-1)
		if !ok {
			return 0, false
		}

		rest = append(slices.Clone(rest[:used-1]), strconv.Itoa(n)) // ip would read 010 as octal

	case slices.Contains(routeLockable, word) && value == "lock" && len(rest) > 2:
		used = 3
		if word == "rto_min" { // ip always locks it, and refuses the word
			rest = []string{word, rest[2]}
		}

	case slices.Contains(routeWords, word):

	case word == "encap":
		used = len(rest)

	case r.To.IsValid() || r.defaultAt > 0:
		b.Errorf(s, "%q: not a word of ip route: the route is not used", word)
		return 0, false

	default:
		return 1, b.routeTo(s, r, word)
	}

	r.Words = append(r.Words, rest[:min(used, len(rest))]...)
	return used, true
}

// routeTo parses a route's destination.
func (b *Builder) routeTo(s *syntax.Statement, r *routeBuild, word string) bool {
	r.Words = append(r.Words, word)
	if word == "default" || word == "any" || word == "all" {
		r.defaultAt = len(r.Words)
		return true
	}

	prefix, ok := routePrefix(word)
	if !ok {
		b.Errorf(s, "%q: expected a prefix, or a word of ip route: the route is not used", word)
		return false
	}

	r.To = prefix
	if word == "default6" { // only keepalived knows this word
		r.Words[len(r.Words)-1] = prefix.String()
	}

	return b.routeFamily(s, r, word, prefix.Addr().BitLen())
}

// routeAddress parses a route option's value: "[inet|inet6] ADDRESS", or a prefix if the option is "from".
func (b *Builder) routeAddress(s *syntax.Statement, r *routeBuild, word string, rest []string) (used int, ok bool) {
	r.Words = append(r.Words, word)
	used = 2
	if len(rest) > 0 && (rest[0] == "inet" || rest[0] == "inet6") {
		rest = rest[1:]
		used = 3
	}

	text := ""
	if len(rest) > 0 {
		text = rest[0]
	}

	prefix, ok := routePrefix(text)
	if word != "from" {
		var a netip.Addr
		a, ok = parse.Addr(text)
		prefix = netip.PrefixFrom(a, a.BitLen())
		text = a.String()
	}

	if !ok {
		b.Errorf(s, "%s %q: expected an IP address: the route is not used",
			word, strings.Join(rest[:min(1, len(rest))], ""))
		return 0, false
	}

	r.Words = append(r.Words, text)
	return used, b.routeFamily(s, r, word+" "+text, prefix.Addr().BitLen())
}

// routeFamily refuses a route with addresses of both families.
func (b *Builder) routeFamily(s *syntax.Statement, r *routeBuild, what string, bits int) bool {
	if r.bits != 0 && r.bits != bits {
		b.Errorf(s, "%s has another address family: the route is not used", what)
		return false
	}
	r.bits = bits
	return true
}

// routePrefix parses a prefix, a single address, or a word for the default route.
func routePrefix(word string) (netip.Prefix, bool) {
	switch word {
	case "default", "any", "all":
		return netip.PrefixFrom(netip.IPv4Unspecified(), 0), true
	case "default6":
		return netip.PrefixFrom(netip.IPv6Unspecified(), 0), true
	}

	if prefix, err := netip.ParsePrefix(word); err == nil {
		return prefix, true
	}

	a, err := netip.ParseAddr(word)
	return netip.PrefixFrom(a, max(0, a.BitLen())), err == nil
}
