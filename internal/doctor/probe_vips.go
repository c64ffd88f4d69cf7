package doctor

import (
	"cmp"
	"context"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/doctor/probe"
)

// vipQuery returns the query that finds a VIP's other owners. It reports false if they don't matter: another director
// has the VIP, or it is routed, so that no router resolves it.
func (f *Facts) vipQuery(vip netip.Addr) (probe.Query, bool) {
	state := f.vips[vip]
	network := f.Host.networkOf(vip)
	held := f.Host.Holds(vip)
	switch {
	case state.standby, !network.Prefix.IsValid(), vip.IsLinkLocalUnicast():
		return probe.Query{}, false
	case held && f.Host.announces(vip) == "": // on lo, as on each of several directors behind a router
		return probe.Query{}, false
	case !held && (state.configured || f.Host.routes[vip].local):
		return probe.Query{}, false
	}

	q := probe.Query{Link: f.Host.links[network.Interface].Link, Target: vip, Ours: held}
	q.Sender = f.sender(network.Interface, network.Prefix.Addr(), vip)
	if vip.Is4() {
		q.Sender = cmp.Or(q.Sender, probe.Stranger)
	}

	return q, q.Sender.IsValid()
}

// proxyQuery returns a query that detects proxy ARP or NDP. It asks for this host's own address, so only a
// machine that answers for every address replies.
func (f *Facts) proxyQuery(q probe.Query) probe.Query {
	query := probe.Query{Link: q.Link, Sender: probe.Stranger, Target: q.Sender, Ours: true}
	for _, a := range f.Host.Addresses {
		addr := a.Prefix.Addr()
		if q.Target.Is6() && addr.Is6() && addr.IsLinkLocalUnicast() && f.Host.links[a.Interface].Link == q.Link {
			query.Sender = addr
		}
	}

	return query
}

// probeVIPs asks who else has the VIPs, and updates f.owners.
func (f *Facts) probeVIPs(ctx context.Context, n network, vips []netip.Addr) {
	var queries, proxyQueries []probe.Query
	for _, vip := range vips {
		if q, ok := f.vipQuery(vip); ok {
			queries = append(queries, q)
		}
	}

	ours := map[probe.MAC]bool{}
	for _, l := range f.Host.links {
		ours[l.MAC] = true
	}

	owners := n.Resolve(ctx, queries)
	for q := range owners {
		owners[q] = slices.DeleteFunc(owners[q], func(m probe.MAC) bool { return ours[m] })
		if len(owners[q]) > 0 && q.Ours {
			proxyQueries = append(proxyQueries, f.proxyQuery(q))
		}
	}

	// A proxy answers for a VIP without having it, so it is no owner.
	proxies := n.Resolve(ctx, proxyQueries)
	for q, macs := range owners {
		if ctx.Err() == nil {
			f.owners[q.Target] = slices.DeleteFunc(macs, func(m probe.MAC) bool {
				return q.Ours && slices.Contains(proxies[f.proxyQuery(q)], m)
			})
		}
	}
}
