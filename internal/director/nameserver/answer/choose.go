package answer

import (
	"net/netip"

	"github.com/drover-lvs/drover/internal/config/parts/zoneconf"
)

// Sites is a set of a zone's sites, with one bit for each index.
type Sites uint64

func only(site int) Sites { return 1 << site }

// Has reports whether the set has the site with this index.
func (s Sites) Has(site int) bool { return s&only(site) != 0 }

// Add adds the site with this index.
func (s *Sites) Add(site int) { *s |= only(site) }

// Health is the state of a zone's sites. A site that is in neither set is down.
type Health struct{ Up, Disabled Sites }

// usable returns the sites of a name that are up. If there is none, it returns all that are not
// disabled, or else all: an empty answer would be cached beyond the fault, and the fault may be
// this server's own view.
func (h Health) usable(n *zoneconf.ZoneName) (sites Sites, allDown bool) {
	for _, s := range n.Sites {
		sites.Add(s.Site)
	}

	switch {
	case sites&h.Up != 0:
		return sites & h.Up, false
	case sites&^h.Disabled != 0:
		return sites &^ h.Disabled, true
	}

	return sites, true
}

// Answers returns the sites that some client gets for a name, and whether none of the name's sites is up.
func (h Health) Answers(z *zoneconf.Zone, n *zoneconf.ZoneName) (sites Sites, allDown bool) {
	usable, allDown := h.usable(n)
	if allDown || !n.Failover {
		return usable, allDown
	}

	var served [2]bool // the families for which a site is found
	for _, s := range n.Sites {
		if !usable.Has(s.Site) {
			continue
		}
		if !n.ByNetwork {
			return only(s.Site), false
		}

		for _, a := range z.Sites[s.Site].Addresses {
			if !served[familyOf(a)] || len(z.Sites[s.Site].Networks) > 0 {
				served[familyOf(a)] = true
				sites.Add(s.Site)
			}
		}
	}

	return sites, false
}

// choose returns the sites whose addresses of one family answer a client, and the scope of that answer.
func (z *Zone) choose(n *zoneconf.ZoneName, family int, client netip.Prefix, r *Request) (sites Sites, scope int) {
	sites, allDown := r.Health.usable(n)
	if allDown {
		return sites, 0
	}

	if n.Failover && !n.ByNetwork { // a standby site gets no client, not even for a family that the first lacks
		return first(n, sites), 0
	}

	for _, s := range n.Sites {
		if z.sites[s.Site][family].count == 0 {
			sites &^= only(s.Site)
		}
	}

	if sites == 0 {
		return 0, 0
	}

	if n.ByNetwork {
		var near Sites
		near, scope = z.networks.match(client, sites)
		if near != 0 {
			return near, scope
		}
	}

	if n.Failover {
		return first(n, sites), scope
	}

	return byWeight(n, sites, r.Random), scope
}

func first(n *zoneconf.ZoneName, among Sites) Sites {
	for _, s := range n.Sites {
		if among.Has(s.Site) {
			return only(s.Site)
		}
	}
	return 0
}

// byWeight draws one site from a set that is not empty.
func byWeight(n *zoneconf.ZoneName, among Sites, random uint32) Sites {
	total := 0
	for _, s := range n.Sites {
		if among.Has(s.Site) {
			total += s.Weight
		}
	}

	lot := int(random % uint32(total))
	for _, s := range n.Sites {
		if !among.Has(s.Site) {
			continue
		}

		lot -= s.Weight
		if lot < 0 {
			return only(s.Site)
		}
	}

	return 0
}
