package allow

import (
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/lvs"
)

// A service is a virtual service with the networks that may reach it.
type service struct {
	lvs.ServiceKey
	allow []netip.Prefix
}

func servicesOf(c *config.Config) (services []service) {
	for i := range c.VirtualServers {
		if v := &c.VirtualServers[i]; v.Restricted {
			for _, k := range v.Services {
				services = append(services, service{k, v.AllowedAt(k.Addr.Addr())})
			}
		}
	}

	return services
}

// rule returns the service's rule for a source. It denies unless all of the source is allowed.
func (s service) rule(source netip.Prefix) lvs.AccessRule {
	allowed := slices.ContainsFunc(s.allow, func(p netip.Prefix) bool {
		return p.Bits() <= source.Bits() && p.Contains(source.Addr())
	})
	return lvs.AccessRule{
		Deny:     !allowed,
		Source:   source,
		VIP:      s.Addr.Addr(),
		Protocol: s.Protocol,
		Port:     s.Addr.Port(),
		Reason:   lvs.ConfiguredReason,
	}
}

// rules returns the service's access rules. The longest prefix decides, so an operator's rule that allows a source for
// all services would open this one. Each such rule gets a more specific one that denies.
func (s service) rules(manual []lvs.AccessRule) []lvs.AccessRule {
	everyone := netip.PrefixFrom(s.Addr.Addr(), 0).Masked()
	rules := []lvs.AccessRule{s.rule(everyone)}
	for _, source := range s.allow {
		rules = append(rules, s.rule(source))
	}

	for _, r := range manual {
		if !r.Deny && r.Protocol == lvs.ProtocolNone && everyone.Overlaps(r.Source) && s.rule(r.Source).Deny {
			rules = append(rules, s.rule(r.Source))
		}
	}

	return rules
}

// merge returns the operator's rules among the present rules, and the services' rules, sorted by lvs.CompareAccess.
// Of two rules for the same packets, the operator's stays.
func merge(present []lvs.AccessRule, services []service) []lvs.AccessRule {
	manual := slices.DeleteFunc(slices.Clone(present), lvs.AccessRule.Configured)
	all := manual
	for _, s := range services {
		all = append(all, s.rules(manual)...)
	}

	slices.SortStableFunc(all, lvs.CompareAccess)
	return slices.CompactFunc(all, lvs.AccessRule.Same)
}
