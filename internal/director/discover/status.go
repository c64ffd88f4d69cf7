package discover

import (
	"cmp"
	"context"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/discovery"
	"github.com/drover-lvs/drover/internal/net/control"
)

// Status returns the section of the snapshot with the lists. It also says of each real server where it comes from.
func (p *Part) Status() any {
	p.mu.Lock()
	c := p.config
	p.mu.Unlock()

	lists := p.follower.Status()
	return status.Section(func(s *status.Snapshot) {
		s.Discoveries = lists
		if len(lists) == 0 {
			return
		}

		configured := map[string]*config.VirtualServer{}
		for i := range c.VirtualServers {
			configured[c.VirtualServers[i].Name] = &c.VirtualServers[i]
		}

		for i := range s.VirtualServers {
			if v := configured[s.VirtualServers[i].Name]; v != nil {
				markFound(&s.VirtualServers[i], v, lists)
			}
		}
	})
}

func markFound(v *status.VirtualStatus, configured *config.VirtualServer, lists []status.Discovery) {
	for _, d := range lists {
		if !slices.ContainsFunc(configured.Discover, func(c *config.Template) bool { return c.Name == d.Name }) {
			continue
		}

		v.Discover = append(v.Discover, d.Name)

		listed := map[netip.AddrPort]*status.FoundServer{}
		for i := range d.Servers {
			if d.Servers[i].Refused == "" {
				listed[d.Servers[i].Endpoint()] = &d.Servers[i]
			}
		}

		found := map[string]*status.FoundServer{}
		for i := range configured.RealServers {
			if rs := &configured.RealServers[i]; rs.Found == d.Name {
				found[rs.Name] = listed[rs.Listed]
			}
		}

		for i := range v.Servers {
			v.Servers[i].Found = cmp.Or(found[v.Servers[i].Name], v.Servers[i].Found)
		}
	}
}

// Routes returns the route that forgets a server.
func (p *Part) Routes() []control.Route {
	op := control.Op{
		Pattern: "POST /v1/found/forget",
		Name:    "forgetServer",
		Role:    control.Administrator,
		Summary: "Remove a found server from the pools of all directors",
	}

	return []control.Route{control.Typed(op, p.forget)}
}

// forget returns the lists from which it has removed the server, each with that server alone.
func (p *Part) forget(ctx context.Context, r status.ForgetRequest) ([]status.Discovery, error) {
	p.mu.Lock()
	registry, open := p.registry.(discovery.Forgetter)
	p.mu.Unlock()

	done, listed := p.follower.Release(r.Server)
	for _, d := range done {
		control.Did(ctx, "forgot %s, which discover %s held", r.Server, d.Name)
	}

	for _, d := range p.follower.Status() {
		for _, s := range d.Servers {
			if d.Source != "" || !discovery.Matches(r.Server, &s) {
				continue
			}
			if !open {
				return nil, control.Conflict("can't forget %s: the registry is not open; see drover status", s.By)
			}

			if err := registry.Forget(ctx, d.Name, s); err != nil {
				return nil, control.Conflict("can't forget %s in %s: %v", s.By, d.Name, err)
			}

			control.Did(ctx, "forgot the server %s at %s in discover %s", s.By, s.Address, d.Name)
			done = append(done, status.Discovery{Name: d.Name, Servers: []status.FoundServer{s}})
		}
	}

	if len(done) == 0 && listed {
		return nil, control.Conflict("can't forget %s: %v", r.Server, discovery.ErrListed)
	} else if len(done) == 0 {
		return nil, control.NotFound("server", "%q: no discover block has found such a server; see drover status", r.Server)
	}

	return done, nil
}
