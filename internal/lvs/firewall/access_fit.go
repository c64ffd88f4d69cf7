package firewall

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/lvs"
)

// maxCandidates is how many access rules the data path tries for one packet (ACCESS_CANDIDATES in bpf/types.h). It tries
// those whose prefix contains the source, whatever their service, and allows the packet if none of them matches.
const maxCandidates = 64

// fit leaves out the services whose rules would put any rule beyond the data path's reach.
func (im *importer) fit(made map[lvs.ServiceKey][]lvs.AccessRule) {
	all := slices.Clone(im.Present)
	before := unreachable(all)
	for _, rules := range made {
		all = append(all, rules...)
	}
	if unreachable(all) == before {
		return
	}
	kept := im.Present
	for _, s := range im.Services {
		if len(made[s]) == 0 {
			continue
		}
		if im.total.spend(32 * (len(kept) + len(made[s]))) {
			if with := slices.Concat(kept, made[s]); unreachable(with) == before {
				kept = with
				continue
			}
		}
		im.skip(s, fmt.Sprintf("more than %d access rules would cover one client, which is the limit", maxCandidates))
		delete(made, s)
	}
}

// unreachable returns a count that grows with each rule that some source has beyond maxCandidates. It sorts the rules.
func unreachable(rules []lvs.AccessRule) (count int) {
	slices.SortFunc(rules, lvs.CompareAccess)
	var covering []netip.Prefix // one for each rule
	for i, r := range rules {
		if i > 0 && r.Same(rules[i-1]) {
			continue
		}
		for len(covering) > 0 && !covering[len(covering)-1].Contains(r.Source.Addr()) {
			covering = covering[:len(covering)-1]
		}
		covering = append(covering, r.Source)
		count += max(0, len(covering)-maxCandidates)
	}
	return count
}
