package machines

import (
	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// boundProxies bounds and sanitizes the proxies of an agent's report, in place.
func boundProxies(proxies []status.ProxySummary) []status.ProxySummary {
	proxies = proxies[:min(len(proxies), status.MaxProxies)]
	for i := range proxies {
		p := &proxies[i]
		p.Name = problem.OneLine(p.Name)
		p.Sites = p.Sites[:min(len(p.Sites), status.MaxProxySites)]
		for j := range p.Sites {
			p.Sites[j].Name = problem.OneLine(p.Sites[j].Name)
		}
	}

	return proxies
}
