package config

import (
	"net/netip"
	"slices"
)

// CheckVIPs returns the addresses that health checks must not send from: addresses that move between directors, and
// addresses that DR or TUN real servers have too. The map's value is true for the second kind. A NAT service may be
// on the director's own address, which is neither.
func (c *Config) CheckVIPs() map[netip.Addr]bool {
	onServers := map[netip.Addr]bool{}
	for vip := range c.VRRP.Owners() {
		onServers[vip] = false
	}

	for _, l := range c.Local {
		if l.Instance != "" {
			onServers[l.Addr] = false
		}
	}

	for i := range c.VirtualServers {
		vs := &c.VirtualServers[i]
		shared := slices.ContainsFunc(vs.RealServers, func(rs RealServer) bool {
			return !rs.Destination.Forwarding.Translates()
		})
		for _, key := range vs.Services {
			if shared && key.Mark == 0 {
				onServers[key.Addr.Addr()] = true
			}
		}
	}

	return onServers
}

// MovesByVRRP reports whether a vrrp_instance has the address.
func (c *Config) MovesByVRRP(a netip.Addr) bool {
	for i := range c.VRRP.Instances {
		for _, vip := range slices.Concat(c.VRRP.Instances[i].VIPs, c.VRRP.Instances[i].Excluded) {
			if vip.Prefix.Addr() == a {
				return true
			}
		}
	}

	return false
}
