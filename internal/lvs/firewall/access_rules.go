package firewall

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/lvs"
)

// A groupVerdict says which sources netfilter denies on a group of interfaces.
type groupVerdict struct {
	interfaceGroup
	sources  nodes // the sources that can arrive on the group's interfaces
	denied   nodes
	deniedBy []*rule
}

// accessRules expresses the verdicts as access rules, in which the longest prefix wins. A prefix needs a rule where its
// verdict differs from the verdict of the next shorter prefix. The first verdict is for any interface.
func accessRules(s lvs.ServiceKey, tree *sourceTree, verdicts []groupVerdict) (rules []lvs.AccessRule) {
	add := func(v *groupVerdict, node int, in string) {
		r := lvs.AccessRule{
			Source:    tree.prefixes[node],
			VIP:       s.Addr.Addr(),
			Protocol:  s.Protocol,
			Port:      s.Addr.Port(),
			Interface: in,
		}
		if r.Port == 0 {
			r.Protocol = lvs.ProtocolNone
		}

		r.Deny = v.denied.has(node)
		if r.Deny {
			r.Reason = v.deniedBy[node].Name()
		}

		rules = append(rules, r)
	}

	inherited := func(v *groupVerdict, node int) bool { return node > 0 && v.denied.has(tree.parent[node]) }
	general := &verdicts[0]
	for node := 0; node < len(tree.prefixes) && len(rules) <= maxImported; node++ {
		differs := general.denied.has(node) != inherited(general, node)
		if differs {
			add(general, node, "")
		}

		for i := 1; i < len(verdicts); i++ {
			v := &verdicts[i]
			without := inherited(v, node)
			if differs {
				without = general.denied.has(node)
			}

			if v.sources.has(node) && v.denied.has(node) != without {
				for _, name := range v.names {
					add(v, node, name)
				}
			}
		}
	}

	slices.SortStableFunc(rules, func(a, b lvs.AccessRule) int { return cmp.Compare(a.Source.Bits(), b.Source.Bits()) })
	return rules
}

// mergeAllPorts checks the services for all ports. The rules of such a service cover its whole VIP,
// in every protocol, so they are kept only if all services of that VIP need the same rules. The
// other services' rules are then redundant.
func (im *importer) mergeAllPorts(made map[lvs.ServiceKey][]lvs.AccessRule) {
	byVIP := map[netip.Addr][]lvs.ServiceKey{}
	marked := map[lvs.Family]bool{}
	for _, s := range im.Services {
		byVIP[s.Addr.Addr()] = append(byVIP[s.Addr.Addr()], s)
		marked[s.Family] = marked[s.Family] || s.Mark != 0
	}

	for _, s := range im.Services {
		if s.Mark != 0 || s.Addr.Port() != 0 || len(made[s]) == 0 {
			continue
		}

		i := slices.IndexFunc(byVIP[s.Addr.Addr()], func(o lvs.ServiceKey) bool {
			return !sameSources(made[s], made[o])
		})
		switch {
		case i >= 0:
			im.skip(s, "its rules would also apply to "+byVIP[s.Addr.Addr()][i].String())
			delete(made, s)
		case marked[s.Family]:
			im.skip(s, "its rules could also apply to a service with a firewall mark")
			delete(made, s)
		default:
			for _, o := range byVIP[s.Addr.Addr()] {
				if o != s {
					made[o] = nil
				}
			}
		}
	}
}

func sameSources(a, b []lvs.AccessRule) bool {
	return slices.EqualFunc(a, b, func(a, b lvs.AccessRule) bool {
		return a.Source == b.Source && a.Deny == b.Deny && a.Interface == b.Interface
	})
}
