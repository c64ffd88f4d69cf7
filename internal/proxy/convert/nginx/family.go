package nginx

import (
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// family returns the family of a wildcard address, or "" for another address and for one with ipv6only=off.
func family(d *directive, address string) convert.Family {
	switch {
	case strings.HasPrefix(address, "0.0.0.0:"):
		return convert.IPv4
	case strings.HasPrefix(address, "[::]:") && !slices.Contains(d.args, "ipv6only=off"):
		return convert.IPv6
	}

	return ""
}

// hasOneFamily reports whether a listener was joined with the other family, on which the server did not listen.
func (sv *server) hasOneFamily(l *listen) bool {
	hasTwin := slices.ContainsFunc(sv.listens, func(other *listen) bool {
		return other.Address == l.Address && other.family != l.family
	})
	return l.family != "" && strings.HasPrefix(l.Address, ":") && !hasTwin
}

// familyRules keep a server from the clients that reach it only because the listeners were joined. Its deny lines and
// the machine's firewall may know nothing of their family.
func (sv *server) familyRules(servers []*server) (rules []model.Rule) {
	for _, l := range sv.listens {
		if !sv.hasOneFamily(l) {
			continue
		}

		rules = append(rules, l.KeepTo(l.family, l.Address))

		if i := slices.IndexFunc(servers, func(other *server) bool { return sv.shadows(l, other) }); i >= 0 {
			twin := servers[i].block
			l.Close("Drover can't tell this server from the one in %s:%d by IPv4 and IPv6: join the two", twin.File, twin.Line.Line)
		}
	}

	return rules
}

// shadows reports whether another server is meant for the same hosts as a listener, by the other family.
func (sv *server) shadows(l *listen, other *server) bool {
	i := slices.IndexFunc(other.listens, func(o *listen) bool { return o.Address == l.Address && o.family != l.family })
	if i < 0 {
		return false
	}

	sharesName := slices.ContainsFunc(sv.names, func(n hostName) bool {
		return slices.ContainsFunc(other.names, func(o hostName) bool { return o.glob == n.glob })
	})
	return sharesName || other.names == nil && other.hasOneFamily(other.listens[i])
}
