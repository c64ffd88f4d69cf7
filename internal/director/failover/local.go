package failover

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/net/announce"
)

const loopback = "lo"

// localAddresses returns the local addresses of FULLNAT to put on interfaces, by the name of their
// virtual router, or under staticName. The kernel then answers ARP and NDP for them.
func (m *Manager) localAddresses(c *config.Config) map[string][]announce.Address {
	if len(c.Local) == 0 {
		return nil
	}

	own, err := announce.OwnAddresses()
	if err != nil {
		// Without the list, we could take the host's own address away from a BACKUP.
		m.host.Log.Error("the local addresses of FULLNAT stay as they are: reload to try again", "error", err)
		return m.local
	}

	m.local = placeLocal(c, own)
	return m.local
}

// placeLocal chooses an interface for each local address. It skips the host's own addresses.
func placeLocal(c *config.Config, own []announce.OwnAddress) map[string][]announce.Address {
	networks := networksOf(c, own)
	placed := map[string][]announce.Address{}
	for _, l := range c.Local {
		if slices.ContainsFunc(own, func(o announce.OwnAddress) bool { return o.Prefix.Addr() == l.Addr }) {
			continue
		}

		a := announce.Address{
			Prefix:  netip.PrefixFrom(l.Addr, l.Addr.BitLen()),
			Device:  deviceFor(l, networks),
			Expires: l.Addr.Is6(), // deprecated, so that the host does not send from it
			Static:  l.Instance == "",
		}

		name := cmp.Or(l.Instance, staticName)
		placed[name] = append(placed[name], a)
	}

	return placed
}

// networksOf returns the host's own addresses and the addresses that the file adds, the narrowest network first.
func networksOf(c *config.Config, own []announce.OwnAddress) []announce.OwnAddress {
	all := slices.Clone(own)
	for _, a := range staticOf(&c.VRRP).Addresses {
		all = append(all, announce.OwnAddress{Prefix: a.Prefix, Device: a.Device})
	}

	for i := range c.VRRP.Instances {
		in := &c.VRRP.Instances[i]
		for _, vip := range slices.Concat(in.VIPs, in.Excluded) {
			all = append(all, announce.OwnAddress{Prefix: vip.Prefix, Device: cmp.Or(vip.Device, in.Interface)})
		}
	}

	slices.SortStableFunc(all, func(a, b announce.OwnAddress) int {
		return cmp.Or(cmp.Compare(b.Prefix.Bits(), a.Prefix.Bits()), cmp.Compare(a.Device, b.Device))
	})

	return all
}

// deviceFor returns the interface that a local address's line names, if the host uses it; a file
// from DPVS names a DPDK port. Otherwise it returns the interface on the address's network, or lo
// for an address that is routed to the director.
func deviceFor(l config.LocalAddress, own []announce.OwnAddress) string {
	if slices.ContainsFunc(own, func(o announce.OwnAddress) bool { return o.Device == l.Device }) {
		return l.Device
	}

	if i := slices.IndexFunc(own, func(o announce.OwnAddress) bool { return o.Prefix.Contains(l.Addr) }); i >= 0 {
		return own[i].Device
	}

	return loopback
}
