package doctor

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/lvs/firewall"
)

// Advise returns what Bypassed would find if this host ran a configuration, as warnings at the virtual servers. It
// leaves out netfilter's rules if it can't read them, as without root.
func Advise(ctx context.Context, c *config.Config) []syntax.Finding {
	if len(c.VirtualServers) == 0 {
		return nil
	}

	f := &Facts{At: time.Now()}
	if loaded, err := new(DataPath).Read(ctx); err == nil {
		f.Marks = loaded.Marks
		f.Access = loaded.Access
	}

	if host, err := readHost(); err == nil && !firewall.ReadGeneration().Empty {
		f.Host = host
		f.Firewall, _ = firewall.Read(ctx)
	}

	return f.advise(c)
}

func (f *Facts) advise(c *config.Config) (findings []syntax.Finding) {
	lines := map[string]syntax.Position{}
	var servers []netip.Addr
	for i := range c.VirtualServers {
		v := &c.VirtualServers[i]
		service := lvs.ServiceState{Service: v.Template}
		for n := range v.RealServers {
			d := v.RealServers[n].Destination
			service.Destinations = append(service.Destinations, d)
			servers = append(servers, d.Addr.Addr())
		}

		for _, service.ServiceKey = range v.Services {
			f.Services = append(f.Services, service)
			for _, at := range f.entrances(service.ServiceKey) {
				lines[at.Addr.String()] = v.At
			}
		}
	}

	if f.Firewall != nil {
		f.Host.readRoutes(servers)
	}

	for _, p := range Bypassed(f) {
		reason := p.What + ": " + p.Why + "; " + p.Advice
		found := syntax.Finding{
			At:       lines[p.Values["service"]],
			Severity: syntax.Warning,
			Keyword:  "virtual_server",
			Reason:   reason,
			Advice:   true,
		}
		if !slices.Contains(findings, found) {
			findings = append(findings, found)
		}
	}

	return findings
}
