package vrrpconf

import (
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config/syntax"
)

// IPOptions holds a route or a routing rule, split into the arguments for the ip command and the options that only
// keepalived has.
type IPOptions struct {
	Args       []string // the arguments for the ip command, without the options in the fields below
	Verb       string   // "add", "append" or "prepend"; empty if the line has none
	Protocol   string
	NoTrack    bool
	TrackGroup string
	IPv6       bool
}

// ipSpellings maps keepalived's names for options of routes and rules to the names that the ip command uses.
var ipSpellings = map[string]string{"ip_proto": "ipproto", "suppress_group": "suppress_ifgroup", "tunnel-id": "tun_id"}

// namingOptions are the options of routes and rules whose value is a name, which may be any word.
var namingOptions = strings.Fields("dev iif oif table lookup vrf realms")

func splitIPOptions(words []string) (o IPOptions) {
	for rest := words; len(rest) > 0; rest = rest[1:] {
		word := rest[0]
		hasValue := len(rest) > 1
		switch {
		case word == "no_track":
			o.NoTrack = true
		case word == "add" || word == "append" || word == "prepend":
			o.Verb = word
		case word == "inet" || word == "inet6":
			o.IPv6 = word == "inet6"
		case word == "track_group" && hasValue:
			o.TrackGroup = rest[1]
			rest = rest[1:]
		case (word == "protocol" || word == "proto") && hasValue:
			o.Protocol = rest[1]
			rest = rest[1:]
		case slices.Contains(namingOptions, word) && hasValue:
			o.Args = append(o.Args, word, rest[1])
			rest = rest[1:]
		case ipSpellings[word] != "":
			o.Args = append(o.Args, ipSpellings[word])
		default:
			o.Args = append(o.Args, word)
			prefix, isAddress := routePrefix(word)
			o.IPv6 = o.IPv6 || isAddress && prefix.Addr().Is6()
		}
	}

	return o
}

// trackGroup validates the name given as the track_group option of an address, route or rule, and
// returns it. If the line is inside a vrrp_instance, or the group is not defined yet, it reports an
// error and returns "".
func (b *Builder) trackGroup(s *syntax.Statement, name string) string {
	switch {
	case name == "":
	case b.instance != nil:
		b.Errorf(s, "track_group is for static addresses, routes and rules: it is ignored")
		b.Ignore(s.At, "track_group", "%s: it is for static addresses, routes and rules", name)
	case !slices.ContainsFunc(b.result.TrackGroups, func(g TrackGroup) bool { return g.Name == name }):
		b.Errorf(s, "no track_group %s is defined before this line: it is ignored", name)
		b.Ignore(s.At, "track_group", "%s: it is not defined before this line", name)
	default:
		return name
	}

	return ""
}
