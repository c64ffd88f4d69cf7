package zoneconf

import (
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/text/charset"
)

// Finish builds the zone from its usable sites and names. It runs after the virtual servers are finished.
func (b *builder) Finish(stage config.Stage) {
	z := b.zone
	if z == nil || stage != config.AfterServers {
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
		config.Set(b.Config, &z.Zone)
	}
}

// leaveOutOfZone reports an error in the block of a zone, site or name, and records that the block
// is ignored, so that the status says so.
func (b *builder) leaveOutOfZone(s *syntax.Statement, reason string) {
	b.Errorf(s, "%s: the block is ignored", reason)
	reason = charset.Readable(strings.Join(s.Words, " ") + ": " + reason)
	b.LeftOut = append(b.LeftOut, parse.LeftOut{Finding: syntax.Finding{
		At:       s.At,
		Severity: syntax.Error,
		Keyword:  s.Keyword(),
		Reason:   reason,
	}})
}

func write(p *config.Writer, file *config.Config) {
	if z := Of(file); z != nil {
		p.Block("DNS zone", z.Name, func() { z.write(p) })
	}
}

func (z *Zone) write(p *config.Writer) {
	for _, at := range z.Listen {
		p.Each("listener", at.String())
	}

	for _, server := range z.NameServers {
		p.Each("name server", strings.Join(append([]string{server.Name}, stringsOf(server.Addresses)...), " "))
	}

	p.Always("TTL", z.TTL)
	p.Always("rate limit", z.RateLimit)

	for _, s := range z.Sites {
		p.Block("site", s.Name, func() {
			p.Each("address", stringsOf(s.Addresses)...)
			p.Each("network", stringsOf(s.Networks)...)
			for i := range s.Checks {
				p.Check(&s.Checks[i])
			}
		})
	}

	for _, n := range z.Names {
		p.Block("name", n.Name, func() {
			var sites []string
			for _, s := range n.Sites {
				site := z.Sites[s.Site].Name
				if !n.Failover {
					site += fmt.Sprintf(":%d", s.Weight)
				}
				sites = append(sites, site)
			}

			p.Always("policy", n.Policy())
			p.Always("sites", strings.Join(sites, " ")) // one value, so that a plan shows a new order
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
