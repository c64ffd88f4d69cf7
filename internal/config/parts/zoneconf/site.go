package zoneconf

import (
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// A Site is a site block of a zone. It is up while all its checks pass.
type Site struct {
	Name      string
	Addresses []netip.Addr
	Networks  []netip.Prefix // the clients that prefer it
	// Checks has each check of the block once for each address. A check of KindFile stands for disable_file.
	Checks []checker.Check
}

// A siteBuild is a site that is still being parsed.
type siteBuild struct {
	Site
	statement   *syntax.Statement
	server      config.Server // its checks and their settings
	disableFile string
}

func lastSite(b *builder) *siteBuild { return b.zone.sites[len(b.zone.sites)-1] }

func siteChecks(b *builder) (*config.Builder, *config.Server) { return b.Builder, &lastSite(b).server }

var siteKeywords = slices.Concat(keyword.Table[builder]{
	parse.Row("address", "ADDRESS...: the site's IPv4 and IPv6 VIPs. The checks test each address; required",
		func(b *builder, s *syntax.Statement) {
			if b.Text(s) != "" {
				lastSite(b).Addresses = b.addAddresses(s, lastSite(b).Addresses, s.Values())
			}
		}),
	parse.Row("network", "ADDRESS/LENGTH...: clients that get this site under policy network; may be repeated",
		(*builder).readSiteNetwork),
	parse.Once("disable_file", "PATH: the site is out of the answers while this file holds a number other than 0",
		parse.Path(func(b *builder) *string { return &lastSite(b).disableFile })),
}, config.CheckRows(siteChecks), config.SettingRows(siteChecks))

func (b *builder) readSite(s *syntax.Statement) {
	z := b.zone
	switch {
	case len(s.Values()) != 1 || !config.ValidName(s.Words[1]):
		b.Errorf(s, "expected one name of letters, digits, dots, dashes and underscores")
	case slices.ContainsFunc(z.sites, func(o *siteBuild) bool { return o.Name == s.Words[1] }):
		b.Errorf(s, "there is a block for %s already: this one is ignored", s.Words[1])
	case b.HasRoom(s, len(z.sites), maxSites, "sites"):
		z.sites = append(z.sites, &siteBuild{Site: Site{Name: s.Words[1]}, statement: s})
		parse.BlockOrEmpty(b, "site of dns_zone", siteKeywords, s)
	}
}

func (b *builder) readSiteNetwork(s *syntax.Statement) {
	if b.Text(s) == "" {
		return
	}

	site := lastSite(b)
	taken := b.zone.networks
	for _, text := range s.Values() {
		p, err := netip.ParsePrefix(text)
		p = p.Masked()
		switch {
		case err != nil || p.Addr().Is4In6():
			b.Errorf(s, "%q: expected a network, such as 192.0.2.0/24", text)
		case taken[p] == site.Name:
		case taken[p] != "":
			b.Errorf(s, "%s belongs to site %s already: it is ignored here", p, taken[p])
		case !b.HasRoom(s, len(taken), maxZoneNetworks, "networks"):
			return
		default:
			taken[p] = site.Name
			site.Networks = append(site.Networks, p)
		}
	}
}

// finishSite builds a site's checks. It returns why the site can't be used, or "".
func (b *builder) finishSite(s *siteBuild) string {
	if len(s.Addresses) == 0 {
		return "expected an address in it"
	}

	for _, c := range s.server.Drafts() {
		switch {
		case c.Role() != nil || c.HasVia:
			return "role and check_via are for real servers: expected a check without them"
		case c.ConnectPort == 0 && c.Kind != checker.KindMisc && c.Kind != checker.KindPing:
			return "expected connect_port in its " + c.Keyword()
		}

		for _, a := range s.Addresses {
			if c.BindTo.IsValid() && !c.ConnectIP.IsValid() && c.BindTo.Is4() != a.Is4() {
				continue
			}

			check, ok := b.FinishCheck(c, b.zone.settings, netip.AddrPortFrom(a, 0))
			if ok {
				check.Warmup = 0
				check.StartDown = false
				if pool := b.DirectService(check.Addr); pool != "" {
					b.zone.OwnPools[check.Addr] = pool
				}
				s.Checks = append(s.Checks, check)
			}

			if c.ConnectIP.IsValid() || c.Kind == checker.KindMisc { // the same for every address
				break
			}
		}
	}

	if len(s.Checks) == 0 {
		return "expected a check in it, such as HTTP_GET"
	}

	if s.disableFile != "" {
		s.Checks = append(s.Checks, checker.Check{
			Kind:   checker.KindFile,
			Timing: checker.Timing{Delay: time.Second},
			File:   &checker.File{Path: s.disableFile},
		})
	}

	return ""
}
