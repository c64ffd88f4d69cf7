package vrrpconf

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
)

// A Rule is a line of virtual_rules or static_rules, as ip rule add takes it.
type Rule struct {
	At         syntax.Position
	Preference int
	Assigned   bool // the line has no preference, so it got the next free one
	Words      []string
	IPOptions
}

// firstPreference is the preference given to the first routing rule that sets none, in each address family, as in
// keepalived. Later such rules count down from it. Each rule needs one, or the kernel would create a duplicate whenever
// the rule is added again.
const firstPreference = 16384

func rules(at func(*Builder) *[]Rule) readFunc {
	readLine := func(b *Builder, s *syntax.Statement) {
		if r, ok := b.readRule(s); ok {
			*at(b) = append(*at(b), r)
			for i, name := range s.Values() {
				if option := s.Words[i]; option == "iif" || option == "oif" || option == "dev" {
					b.usesInterface(s, name)
				}
			}
		}
	}

	return func(b *Builder, s *syntax.Statement) { parse.List(b, s, readLine) }
}

// ruleActions lists the actions of a routing rule that take no value. The others are in ruleWords.
var ruleActions = strings.Fields("blackhole prohibit unreachable nop l3mdev table lookup goto")

var ruleFlags = strings.Fields("not inet inet6 no_track blackhole prohibit unreachable nop l3mdev")

var ruleWords = strings.Fields("from to table lookup tos dsfield fwmark iif dev oif uidrange ip_proto ipproto sport " +
	"dport realms goto suppress_prefixlength suppress_ifgroup suppress_group tun_id " +
	"tunnel-id protocol preference priority order track_group")

// readRule reads "[not] [from PREFIX] [to PREFIX] ... ACTION [preference N]".
func (b *Builder) readRule(s *syntax.Statement) (Rule, bool) {
	r := Rule{At: s.At, Words: s.Words, Assigned: true}
	action := false
	target := 0
	for rest := s.Words; len(rest) > 0; {
		word := rest[0]
		action = action || slices.Contains(ruleActions, word)

		if slices.Contains(ruleFlags, word) {
			rest = rest[1:]
			continue
		}

		if !slices.Contains(ruleWords, word) || len(rest) < 2 {
			b.Errorf(s, "%q: not a word of ip rule, or without its value: the rule is not used", word)
			return r, false
		}

		ok := true
		switch word {
		case "from", "to":
			var prefix netip.Prefix
			prefix, ok = routePrefix(rest[1])
			if !ok {
				b.Errorf(s, "%s %q: expected a prefix: the rule is not used", word, rest[1])
			}

			if rest[1] == "default6" { // only keepalived knows this word
				r.Words = slices.Clone(r.Words)
				r.Words[len(r.Words)-len(rest)+1] = prefix.String()
			}

		case "preference", "priority", "order":
			r.Preference, ok = b.NumberIn(s, rest[1], 0, 1<<32-1)
			r.Assigned = false

		case "goto":
			target, ok = b.NumberIn(s, rest[1], 0, 1<<32-1)
		}

		if !ok {
			return r, false
		}

		rest = rest[2:]
	}

	r.IPOptions = splitIPOptions(r.Words)
	r.TrackGroup = b.trackGroup(s, r.TrackGroup)

	switch {
	case !action:
		b.Errorf(s, "expected what it does, as table N: the rule is not used")
		return r, false

	case target > 0 && r.Preference >= target:
		b.Errorf(s, "goto %d leads backwards from preference %d: the rule is not used", target, r.Preference)
		return r, false

	case r.Assigned:
		assigned := &b.assigned4
		if r.IPv6 {
			assigned = &b.assigned6
		}

		r.Preference = firstPreference - *assigned
		*assigned++
		b.Warn(s.At, s.Keyword(), "it has no preference: it gets %d", r.Preference)
	}

	return r, true
}
