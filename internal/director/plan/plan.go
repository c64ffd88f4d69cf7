// Package plan computes what applying a new configuration would change, and how many connections that would end.
package plan

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/discovery"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/text/english"
)

// A Plan describes what applying a new configuration would change.
type Plan struct {
	Changes     []Change     `json:"changes"`
	Unchanged   int          `json:"unchanged"`        // the number of virtual servers that stay the same
	Others      []string     `json:"others,omitempty"` // changes outside virtual servers, such as global settings and VRRP
	VIPsNew     []netip.Addr `json:"vips_new"`
	VIPsGone    []netip.Addr `json:"vips_gone"`
	Connections int          `json:"connections_lost"`
	Persistent  int          `json:"persistent_clients_moved"`
}

// A Change is a virtual server that would be added, removed or modified.
type Change struct {
	Name        string   `json:"name"`
	Change      string   `json:"change"` // new, gone or changed
	Details     []string `json:"details,omitempty"`
	Connections int      `json:"connections_lost"`         // connections that would end
	Persistent  int      `json:"persistent_clients_moved"` // persistent clients that would get another server

	oldModel, newModel config.Block // the virtual server before and after
}

// Live is a function that reads a service and its connection counts from the data path. It returns
// lvs.ErrNoService if the service doesn't exist.
type Live func(lvs.ServiceKey) (lvs.ServiceState, error)

// Make returns what would change if a director switched to a new configuration (next). It compares
// that with the director's status snapshot (now) and its active configuration (model).
func Make(now *status.Snapshot, model config.Block, next *config.Config, live Live) (*Plan, error) {
	next = discovery.Merge(next, now.Discoveries)

	nextModel, err := next.Model()
	if err != nil {
		return nil, err
	}

	plan := &Plan{Changes: []Change{}}
	if len(model) > 0 {
		plan.Others = config.Differences(model, nextModel, "virtual_servers")
	}

	was := map[string]*status.VirtualStatus{}
	for i := range now.VirtualServers {
		was[now.VirtualServers[i].Name] = &now.VirtualServers[i]
	}

	wasModels := model.Blocks("virtual_servers")
	isModels := nextModel.Blocks("virtual_servers")
	wanted := map[string]bool{}
	for i := range next.VirtualServers {
		v := &next.VirtualServers[i]
		wanted[v.Name] = true

		change := Change{
			Name:    v.Name,
			Change:  "new",
			Details: []string{english.Count(len(v.RealServers), "real server")},
		}

		if old := was[v.Name]; old != nil {
			change = Change{Name: v.Name, Change: "changed", oldModel: wasModels[v.Name], newModel: isModels[v.Name]}
			if err := change.compare(old, v, live); err != nil {
				return nil, err
			}

			if len(change.Details) == 0 {
				plan.Unchanged++
				continue
			}
		}

		plan.add(change)
	}

	for i := range now.VirtualServers {
		v := &now.VirtualServers[i]
		if wanted[v.Name] {
			continue
		}

		change := Change{Name: v.Name, Change: "gone"}
		for _, service := range v.Service {
			if err := change.countServiceLoss(service, live); err != nil {
				return nil, err
			}
		}

		plan.add(change)
	}

	plan.VIPsNew, plan.VIPsGone = diffVIPs(now, next)
	return plan, nil
}

func (p *Plan) add(c Change) {
	p.Changes = append(p.Changes, c)
	p.Connections += c.Connections
	p.Persistent += c.Persistent
}

// compare records the differences between the old and the new version of a virtual server.
func (c *Change) compare(old *status.VirtualStatus, v *config.VirtualServer, live Live) error {
	for _, line := range config.Differences(c.oldModel, c.newModel, "services", "real_servers") {
		c.addDetail("%s", line)
	}

	if err := c.compareServices(old, v, live); err != nil {
		return err
	}

	if err := c.compareServers(old, v, live); err != nil {
		return err
	}

	return c.countMovedClients(old, live)
}

func (c *Change) addDetail(format string, args ...any) {
	c.Details = append(c.Details, fmt.Sprintf(format, args...))
}

// compareServices records the services added to or removed from a pool. A virtual server group can have many.
func (c *Change) compareServices(old *status.VirtualStatus, v *config.VirtualServer, live Live) error {
	var names []string
	for _, key := range v.Services {
		names = append(names, key.Text())
		if !slices.Contains(old.Service, key.Text()) {
			c.addDetail("new service %s", key.Text())
		}
	}

	for _, service := range old.Service {
		if slices.Contains(names, service) {
			continue
		}

		if err := c.countServiceLoss(service, live); err != nil {
			return err
		}

		c.addDetail("service %s is removed", service)
	}

	return nil
}

func (c *Change) compareServers(old *status.VirtualStatus, v *config.VirtualServer, live Live) error {
	was := map[string]*status.ServerStatus{}
	for i := range old.Servers {
		was[old.Servers[i].Name] = &old.Servers[i]
	}

	wasModels := c.oldModel.Blocks("real_servers")
	isModels := c.newModel.Blocks("real_servers")
	wanted := map[string]bool{}
	for i := range v.RealServers {
		r := &v.RealServers[i]
		wanted[r.Name] = true

		s := was[r.Name]
		if s == nil {
			c.addDetail("new server %s", r.Name)
			continue
		}

		for _, line := range config.Differences(wasModels[r.Name], isModels[r.Name], "forwarding") {
			c.addDetail("server %s: %s", r.Name, line)
		}

		if s.Forwarding != r.Destination.Forwarding.String() {
			n, clients, err := c.countServerLoss(old, s, live)
			if err != nil {
				return err
			}
			c.addDetail("server %s: %s becomes %s%s",
				r.Name, s.Forwarding, r.Destination.Forwarding, lossText(n, clients))
		}
	}

	for i := range old.Servers {
		s := &old.Servers[i]
		if wanted[s.Name] {
			continue
		}

		n, clients, err := c.countServerLoss(old, s, live)
		if err != nil {
			return err
		}

		c.addDetail("server %s is removed%s", s.Name, lossText(n, clients))
	}

	return nil
}

// diffVIPs returns the VIPs that the next configuration would add and remove.
func diffVIPs(now *status.Snapshot, next *config.Config) (added, gone []netip.Addr) {
	added, gone = []netip.Addr{}, []netip.Addr{}

	was, is := map[netip.Addr]bool{}, map[netip.Addr]bool{}
	for i := range now.VirtualServers {
		for _, service := range now.VirtualServers[i].Service {
			if key, err := lvs.ParseServiceKey(service); err == nil && key.Mark == 0 {
				was[key.Addr.Addr()] = true
			}
		}
	}

	for i := range next.VirtualServers {
		for _, key := range next.VirtualServers[i].Services {
			if key.Mark == 0 {
				is[key.Addr.Addr()] = true
			}
		}
	}

	for a := range is {
		if !was[a] {
			added = append(added, a)
		}
	}

	for a := range was {
		if !is[a] {
			gone = append(gone, a)
		}
	}

	slices.SortFunc(added, netip.Addr.Compare)
	slices.SortFunc(gone, netip.Addr.Compare)
	return added, gone
}
