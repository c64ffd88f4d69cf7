package zoneconf

import (
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
)

// A ZoneName is a name block of a zone.
type ZoneName struct {
	Name      string
	ByNetwork bool // a client in one of a site's networks gets that site
	Failover  bool // other clients get the first site that is up, and not one by weight
	Sites     []SiteShare
}

// A SiteShare is one of a name's sites.
type SiteShare struct {
	Site   int // an index into Zone.Sites
	Weight int
}

// Policy returns the name's policy as the file writes it.
func (n *ZoneName) Policy() string {
	switch {
	case n.ByNetwork && n.Failover:
		return "network failover"
	case n.ByNetwork:
		return "network"
	case n.Failover:
		return "failover"
	}

	return "weight"
}

// A nameBuild is a name that is still being parsed. Its sites are resolved when the file has been read.
type nameBuild struct {
	ZoneName
	statement *syntax.Statement
	sites     []*syntax.Statement
	badPolicy bool
}

func lastName(b *builder) *nameBuild { return b.zone.names[len(b.zone.names)-1] }

var nameKeywords = keyword.Table[builder]{
	parse.Once("policy", "weight (the default), failover, network, or network failover", (*builder).readPolicy),
	parse.Row("site", "NAME [weight N]: a site that serves this name. The order of the lines is the order of "+
		"failover. The weight is 1 to 1000; required, may be repeated",
		func(b *builder, s *syntax.Statement) {
			lastName(b).sites = append(lastName(b).sites, s)
		}),
}

func (b *builder) readZoneName(s *syntax.Statement) {
	if len(s.Values()) != 1 {
		b.Errorf(s, "expected one name, such as www, or @ for the zone itself")
		return
	}

	z := b.zone
	name := b.zone.Name
	ok := true
	if text := strings.ToLower(s.Words[1]); strings.HasSuffix(text, ".") || z.Contains(text) {
		name, ok = b.domainName(s, text)
	} else if text != "@" {
		name, ok = b.domainName(s, text+"."+z.Name)
		if ok && (z.cutShortIn(text) || z.hasParentIn(text)) {
			b.Add(s.Advise("the zone is appended, which gives " + name + ": write the full name that you mean"))
		}
	}

	switch {
	case !ok:

	case !z.Contains(name):
		b.Errorf(s, "%s is outside the zone %s", name, z.Name)

	case slices.ContainsFunc(z.names, func(o *nameBuild) bool { return o.Name == name }):
		b.Errorf(s, "there is a block for %s already: this one is ignored", name)

	case b.HasRoom(s, len(z.names), maxZoneNames, "names"):
		z.names = append(z.names, &nameBuild{ZoneName: ZoneName{Name: name}, statement: s})
		parse.BlockOrEmpty(b, "name of dns_zone", nameKeywords, s)

		if slices.ContainsFunc(s.Block, func(l syntax.Statement) bool {
			return l.Keyword() != "policy" && syntax.Nearest(l.Keyword(), []string{"policy", "site"}) == "policy"
		}) {
			lastName(b).badPolicy = true
		}
	}
}

// cutShortIn reports whether name ends in the first labels of the zone's name, as shop.sites does
// for sites.example.com.
func (z *Zone) cutShortIn(name string) bool {
	for i, c := range z.Name {
		if c == '.' && strings.HasSuffix("."+name, "."+z.Name[:i]) {
			return true
		}
	}
	return false
}

// hasParentIn reports whether name ends in the zone's top-level domain, as shop.example.com does for sites.example.com.
func (z *Zone) hasParentIn(name string) bool {
	return strings.HasSuffix(name, "."+z.Name[strings.LastIndexByte(z.Name, '.')+1:])
}

func (b *builder) readPolicy(s *syntax.Statement) {
	n := lastName(b)
	switch policy := strings.Join(s.Values(), " "); policy {
	case "weight", "failover", "network", "network weight", "network failover":
		n.ByNetwork = strings.HasPrefix(policy, "network")
		n.Failover = strings.HasSuffix(policy, "failover")
	default:
		n.badPolicy = true
		b.Errorf(s, "%q: expected weight, failover, network, or network failover", policy)
	}
}

// finishName resolves a name's sites. It returns why the name can't be used, or "".
func (b *builder) finishName(n *nameBuild) string {
	z := b.zone
	for _, s := range n.sites {
		if share, ok := b.siteShare(n, s); ok {
			n.Sites = append(n.Sites, share)
		}
	}

	switch {
	case n.badPolicy: // by weight, a standby site would get clients
		return "its policy is unknown"
	case len(n.Sites) == 0:
		return "expected a site in it"
	case slices.ContainsFunc(z.NameServers, func(o NameServer) bool { return o.Name == n.Name }):
		return "a nameserver has this name"
	case n.ByNetwork && !slices.ContainsFunc(n.Sites, func(s SiteShare) bool { return len(z.Sites[s.Site].Networks) > 0 }):
		b.Add(n.statement.Advise("its policy is network, but none of its sites has a network"))
	}

	return ""
}

// siteShare parses a site line of a name.
func (b *builder) siteShare(n *nameBuild, s *syntax.Statement) (SiteShare, bool) {
	values := s.Values()
	wellFormed := len(values) == 1 || len(values) == 3 && values[1] == "weight"
	if s.HasBlock || !wellFormed {
		b.Errorf(s, "expected the name of a site, and perhaps weight N")
		return SiteShare{}, false
	}

	share := SiteShare{
		Site:   slices.IndexFunc(b.zone.Sites, func(o *Site) bool { return o.Name == values[0] }),
		Weight: 1,
	}

	ok := false
	switch {
	case share.Site < 0:
		b.Errorf(s, "%q: the zone has no such site that can be used", values[0])
	case slices.ContainsFunc(n.Sites, func(o SiteShare) bool { return o.Site == share.Site }):
		b.Errorf(s, "%s is listed already: this line is ignored", values[0])
	case len(values) == 3:
		share.Weight, ok = b.NumberIn(s, values[2], 1, 1000)
		if ok && n.Failover {
			b.Add(s.Advise("a weight has no effect under failover: the order of the lines decides"))
		}
	default:
		ok = true
	}

	return share, ok
}
