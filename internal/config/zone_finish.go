package config

import (
	"fmt"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/text/charset"
)

// finishZone builds the zone from its usable sites and names. It runs after the virtual servers are finished.
func (b *builder) finishZone() {
	z := b.zone
	if z == nil {
		return
	}
	for _, s := range z.sites {
		if reason := b.finishSite(s); reason != "" {
			b.leaveOutOfZone(s.statement, reason)
		} else {
			z.Sites = append(z.Sites, &s.Site)
		}
	}
	for _, n := range z.names {
		if reason := b.finishName(n); reason != "" {
			b.leaveOutOfZone(n.statement, reason)
		} else {
			z.Names = append(z.Names, &n.ZoneName)
		}
	}
	block := &syntax.Statement{At: z.At, Words: []string{"dns_zone", z.Name}}
	switch {
	case len(z.Listen) == 0:
		b.leaveOutOfZone(block, "expected listen in it, with an address")
	case len(z.NameServers) == 0:
		b.leaveOutOfZone(block, "expected a nameserver in it")
	case len(z.Names) == 0:
		b.leaveOutOfZone(block, "expected a name in it")
	default:
		drover(b).Zone = &z.Zone
	}
}

// leaveOutOfZone reports an error in the block of a zone, site or name, and records that the block is ignored, so that the
// status says so.
func (b *builder) leaveOutOfZone(s *syntax.Statement, reason string) {
	b.Errorf(s, "%s: the block is ignored", reason)
	reason = charset.Readable(joined(s.Words) + ": " + reason)
	b.config.LeftOut = append(b.config.LeftOut, LeftOut{Finding: syntax.Finding{At: s.At, Severity: syntax.Error, Keyword: s.Keyword(), Reason: reason}})
}

func (p *sectionWriter) zone(z *Zone) {
	for _, at := range z.Listen {
		p.each("listener", at.String())
	}
	for _, server := range z.NameServers {
		p.each("name server", joined(append([]string{server.Name}, stringsOf(server.Addresses)...)))
	}
	p.always("TTL", z.TTL)
	p.always("rate limit", z.RateLimit)
	for _, s := range z.Sites {
		p.block("site", s.Name, func() {
			p.each("address", stringsOf(s.Addresses)...)
			p.each("network", stringsOf(s.Networks)...)
			for i := range s.Checks {
				p.check(&s.Checks[i])
			}
		})
	}
	for _, n := range z.Names {
		p.block("name", n.Name, func() {
			var sites []string
			for _, s := range n.Sites {
				sites = append(sites, z.Sites[s.Site].Name+choose(n.Failover, "", fmt.Sprintf(":%d", s.Weight)))
			}
			p.always("policy", n.Policy())
			p.always("sites", joined(sites)) // one value, so that a plan shows a new order
		})
	}
}

func stringsOf[T fmt.Stringer](list []T) []string {
	texts := make([]string, len(list))
	for i, item := range list {
		texts[i] = item.String()
	}
	return texts
}
