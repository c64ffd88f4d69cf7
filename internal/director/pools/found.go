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
	// The call fails only after shutdown.
	_ = d.do(context.Background(), func() {
		removals := removalEvents(d.pools, c)

		d.useConfig(c)
		d.updateSuspended()
		d.startChecks()

		d.reconcile(removals...)
		d.save()
	})
}

// FoundHealth returns what the checks say, at this moment, of the servers in the pools of a discover block. A server
// that is in several pools has its best health. Port 0 stands for any port.
func (d *Director) FoundHealth(name string) func(netip.AddrPort) pool.Health {
	byPort := map[netip.AddrPort]pool.Health{}
	byAddress := map[netip.AddrPort]pool.Health{}

	record := func(best map[netip.AddrPort]pool.Health, addr netip.AddrPort, h pool.Health) {
		if previous, ok := best[addr]; !ok || h > previous {
			best[addr] = h
		}
	}

	// The call fails only after shutdown. All servers then count as unchecked.
	_ = d.do(context.Background(), func() {
		// Unlike d.checkStates, these states include the results that changed nothing.
		states := d.checks.States()

		for _, p := range d.pools {
			if !slices.ContainsFunc(p.vs.Discover, func(c *config.Template) bool { return c.Name == name }) {
				continue
			}

			for i := range p.vs.RealServers {
				dest := &p.vs.RealServers[i].Destination
				h := pool.HealthOf(p.checks[i], states)
				anyPort := netip.AddrPortFrom(dest.Addr.Addr(), 0)
				record(byPort, anyPort, h)

				if dest.Forwarding.Translates() {
					record(byPort, dest.Addr, h)
				} else {
					// A DR or TUN server has no port of its own.
					record(byAddress, anyPort, h)
				}
			}
		}
	})

	return func(addr netip.AddrPort) pool.Health {
		if h, ok := byPort[addr]; ok {
			return h
		}
		return byAddress[netip.AddrPortFrom(addr.Addr(), 0)]
	}
}
