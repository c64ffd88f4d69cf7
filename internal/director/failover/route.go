package failover

import (
	"cmp"
	"strconv"

	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/net/announce"
)

// routesOf converts configured routes and rules for package announce. As with keepalived, a route is inserted before
// the host's own route to the same destination, and does not replace it.
func routesOf(routes []vrrpconf.Route, rules []vrrpconf.Rule) (all []announce.Route) {
	for i := range routes {
		r := &routes[i]
		all = append(all, announce.Route{
			IPv6:     r.To.Addr().Is6(),
			Args:     r.Args,
			Verb:     cmp.Or(r.Verb, "prepend"),
			Protocol: r.Protocol,
			NoTrack:  r.NoTrack,
		})
	}

	for i := range rules {
		r := &rules[i]
		rule := announce.Route{
			Rule:     true,
			IPv6:     r.IPv6,
			Args:     r.Args,
			Verb:     "add",
			Protocol: r.Protocol,
			NoTrack:  r.NoTrack,
		}
		if r.Assigned {
			rule.Priority = strconv.Itoa(r.Preference)
		}

		all = append(all, rule)
	}

	return all
}
