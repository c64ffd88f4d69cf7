// Package zoneconf reads the block dns_zone, which configures the name server.
package zoneconf

import (
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// Part defines the block dns_zone.
var Part = &config.Part{
	Keyword: "dns_zone",
	Help:    "NAME { ... }: answers DNS queries for this zone with the addresses of healthy sites",
	Sections: func() []keyword.Section {
		return []keyword.Section{
			zoneKeywords.Section("dns_zone"),
			siteKeywords.Section("site of dns_zone"),
			nameKeywords.Section("name of dns_zone"),
		}
	},
	ShowErrors: true,
	Begin:      func(b *config.Builder) config.PartBuilder { return &builder{Builder: b} },
	Write:      write,
}

// Of returns the zone of a configuration, or nil.
func Of(c *config.Config) *Zone { return config.Get[*Zone](c) }

type builder struct {
	*config.Builder
	zone *zoneBuild // nil until its block begins
}

// A Zone is the dns_zone block: a delegated zone whose names lead to the healthy ones among several
// sites. All its domain names are in full, in lower case, and without the last dot.
type Zone struct {
	At          syntax.Position
	Name        string
	Listen      []netip.AddrPort
	NameServers []NameServer
	TTL         time.Duration // of addresses and of empty answers; whole seconds
	RateLimit   int           // UDP responses a second to one client network; 0 means no limit
	Sites       []*Site
	Names       []*ZoneName
	// OwnPools names the virtual server behind each checked address and port that is one of this
	// file's DR or TUN services. The director that holds such a VIP can't connect to it, so the
	// pool's state stands in for those checks.
	OwnPools map[netip.AddrPort]string
}

// A NameServer is an NS record of the zone. Only one whose name is in the zone has addresses.
type NameServer struct {
	Name      string
	Addresses []netip.Addr
}

// Contains reports whether a name is the zone's own, or lies below it.
func (z *Zone) Contains(name string) bool {
	return name == z.Name || strings.HasSuffix(name, "."+z.Name)
}

// The limits of a zone. docs/limits.md lists them.
const (
	maxListen        = 16
	maxNameServers   = 8
	maxSites         = 32
	maxSiteAddresses = 8
	maxZoneNames     = 1000
	maxZoneNetworks  = 50_000
)

const (
	defaultTTL       = 30 * time.Second
	defaultRateLimit = 200
	defaultSiteDelay = 5 * time.Second // keepalived's 60 s would outlast the TTL
)

// A zoneBuild is a zone that is still being parsed.
type zoneBuild struct {
	Zone
	settings *config.Server // what the sites' checks inherit
	sites    []*siteBuild
	names    []*nameBuild
	networks map[netip.Prefix]string // the site of each
}

var zoneKeywords = slices.Concat(keyword.Table[builder]{
	parse.Row("listen", "ADDRESS [PORT] at which the director answers by UDP and TCP. The address may be a VIP "+
		"that another director holds at present; required, may be repeated",
		(*builder).readListen),
	parse.Row("nameserver",
		"NAME [ADDRESS...]: an NS record, as in the parent zone. A name inside the "+
			"zone needs its addresses; required, may be repeated",
		(*builder).readZoneServer),
	parse.Once("ttl", "how long resolvers keep an answer; default: 30 s", (*builder).readTTL),
	parse.Once("rate_limit", "the most UDP responses a second to one /24 or /56 network. 0 turns the limit off; default: 200",
		parse.Int(0, 1_000_000, func(b *builder) *int { return &b.zone.RateLimit })),
	parse.Row("site", "NAME { ... }: a site, with its addresses and checks", (*builder).readSite),
	parse.Row("name", "NAME { ... }: a name below the zone, or @ for the zone itself, and its sites",
		(*builder).readZoneName),
}, config.SettingRows(func(b *builder) (*config.Builder, *config.Server) { return b.Builder, b.zone.settings }))

var validLabel = lazy.Compile(`^[a-z0-9_]([a-z0-9_-]{0,61}[a-z0-9_])?$`)

// domainName returns a name in lower case and without its last dot. It reports an error if the name is invalid.
func (b *builder) domainName(s *syntax.Statement, text string) (string, bool) {
	const longest = 242 // 253, less the "hostmaster." of the SOA record
	name := strings.ToLower(strings.TrimSuffix(text, "."))
	if len(name) > longest ||
		slices.ContainsFunc(strings.Split(name, "."), func(l string) bool { return !validLabel.MatchString(l) }) {
		b.Errorf(s, "%q: expected a domain name of letters, digits and dashes, at most %d long", text, longest)
		return "", false
	}

	return name, true
}

// zoneAddress parses the address of one host, and reports an error for anything else.
func (b *builder) zoneAddress(s *syntax.Statement, text string) (netip.Addr, bool) {
	a, err := netip.ParseAddr(text)
	oneHost := a.IsGlobalUnicast() || a.IsLoopback()
	if err != nil || a.Is4In6() || a.Zone() != "" || !oneHost {
		b.Errorf(s, "%q: expected the IP address of one host", text)
		return a, false
	}

	return a, true
}

// Read implements config.PartBuilder.
func (b *builder) Read(s *syntax.Statement) {
	if b.zone != nil {
		b.Errorf(s, "a director serves one zone, and has %s already: this block is ignored", b.zone.Name)
		return
	}

	if len(s.Values()) != 1 {
		b.leaveOutOfZone(s, "expected one name, such as sites.example.com")
		return
	}

	name, ok := b.domainName(s, s.Words[1])
	if !ok {
		b.leaveOutOfZone(s, "its name is invalid")
		return
	}

	b.zone = &zoneBuild{
		Zone:     Zone{At: s.At, Name: name, TTL: defaultTTL, RateLimit: defaultRateLimit},
		networks: map[netip.Prefix]string{},
	}

	b.zone.OwnPools = map[netip.AddrPort]string{}
	b.zone.settings = config.NewServer(defaultSiteDelay)
	parse.BlockOrEmpty(b, "dns_zone", zoneKeywords, s)
}

func (b *builder) readListen(s *syntax.Statement) {
	if n := len(s.Values()); n < 1 || n > 2 {
		b.Errorf(s, "expected an address, and perhaps a port")
		return
	}

	a, ok := b.zoneAddress(s, s.Words[1])
	port := 53
	if ok && len(s.Values()) == 2 {
		port, ok = b.NumberIn(s, s.Words[2], 1, 65535)
	}

	at := netip.AddrPortFrom(a, uint16(port))
	z := b.zone
	if ok && !slices.Contains(z.Listen, at) && b.HasRoom(s, len(z.Listen), maxListen, "addresses to listen on") {
		z.Listen = append(z.Listen, at)
	}
}

func (b *builder) readZoneServer(s *syntax.Statement) {
	if b.Text(s) == "" {
		return
	}

	z := b.zone
	name, ok := b.domainName(s, s.Words[1])
	server := NameServer{Name: name, Addresses: b.addAddresses(s, nil, s.Words[2:])}
	switch {
	case !ok:
	case strings.Trim(name, "0123456789.") == "":
		b.Errorf(s, "%s: expected the server's name, such as ns1.example.com", name)
	case slices.ContainsFunc(z.NameServers, func(o NameServer) bool { return o.Name == name }):
		b.Errorf(s, "%s is listed already: this line is ignored", name)
	case z.Contains(name) && len(server.Addresses) == 0:
		b.Errorf(s, "%s is inside the zone: expected its addresses after it", name)
	case !z.Contains(name) && len(server.Addresses) > 0:
		b.Errorf(s, "%s is outside the zone: expected no address, or a full name that ends in %s", name, z.Name)
	case b.HasRoom(s, len(z.NameServers), maxNameServers, "name servers"):
		z.NameServers = append(z.NameServers, server)
		if !strings.Contains(name, ".") || z.cutShortIn(strings.ToLower(s.Words[1])) {
			b.Add(s.Advise("no zone is appended to " + name + ", so resolvers can't find it: write the full name"))
		}
	}
}

// addAddresses parses the addresses of a site or a name server, and appends each address that is valid and new.
func (b *builder) addAddresses(s *syntax.Statement, list []netip.Addr, texts []string) []netip.Addr {
	for _, text := range texts {
		a, ok := b.zoneAddress(s, text)
		if ok && !slices.Contains(list, a) && b.HasRoom(s, len(list), maxSiteAddresses, "addresses") {
			list = append(list, a)
		}
	}

	return list
}

func (b *builder) readTTL(s *syntax.Statement) {
	if d, ok := b.OwnTimer(s, time.Second); ok && d%time.Second != 0 {
		b.Errorf(s, "%q: expected whole seconds", s.Words[1])
	} else if ok {
		b.zone.TTL = d
	}
}
