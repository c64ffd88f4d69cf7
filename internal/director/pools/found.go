package pools

import (
	"context"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/pool"
)

// SetServers implements daemon.ServerSetter. Unlike a reload, it leaves changes that were made with ipvsadm alone.
func (d *Director) SetServers(c *config.Config) {
	_ = d.do(context.Background(), func() { // it fails only after shutdown
		removals := removalEvents(d.pools, c)
		d.useConfig(c)
		d.updateSuspended()
		d.startChecks()
		d.reconcile(removals...)
		d.save()
	})
}

// FoundHealth returns what the checks say, at this moment, of the servers in the pools of a discover block. A server
// that is in several has its best health. Port 0 stands for any port.
func (d *Director) FoundHealth(name string) func(netip.AddrPort) pool.Health {
	byPort := map[netip.AddrPort]pool.Health{}
	byAddress := map[netip.AddrPort]pool.Health{}

	record := func(in map[netip.AddrPort]pool.Health, at netip.AddrPort, h pool.Health) {
		if other, ok := in[at]; !ok || h > other {
			in[at] = h
		}
	}

	_ = d.do(context.Background(), func() { // after shutdown, all are unchecked
		states := d.checks.States() // includes results that did not change a check's state
		for _, p := range d.pools {
			if !slices.ContainsFunc(p.vs.Discover, func(c *config.Template) bool { return c.Name == name }) {
				continue
			}

			for i := range p.vs.RealServers {
				to := &p.vs.RealServers[i].Destination
				h := pool.HealthOf(p.checks[i], states)
				anyPort := netip.AddrPortFrom(to.Addr.Addr(), 0)
				record(byPort, anyPort, h)

				if to.Forwarding.Translates() {
					record(byPort, to.Addr, h)
				} else {
					record(byAddress, anyPort, h) // DR and TUN have no port of their own
				}
			}
		}
	})

	return func(at netip.AddrPort) pool.Health {
		if h, ok := byPort[at]; ok {
			return h
		}
		return byAddress[netip.AddrPortFrom(at.Addr(), 0)]
	}
}
