package pins

import (
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/sys/rtnl"
)

// An Address is an IP address on an interface.
type Address struct {
	Addr   netip.Addr
	Index  int
	Global bool
}

// Addresses lists the addresses of all interfaces.
func (d *Devices) Addresses() ([]Address, error) {
	listed, err := rtnl.Addresses(nil, netlink.FAMILY_ALL)
	if err != nil {
		return nil, fmt.Errorf("list the addresses: %w", err)
	}

	all := make([]Address, len(listed))
	for i, a := range listed {
		addr, _ := netip.AddrFromSlice(a.IP)
		all[i] = Address{addr.Unmap(), a.LinkIndex, a.Scope == int(netlink.SCOPE_UNIVERSE)}
	}

	return all, nil
}

// IndexOf returns the index of the interface with this name or alternative name, or 0.
func (d *Devices) IndexOf(name string) int { return d.byName[name] }

// Receiver returns the index of the bridge or bond that a port belongs to. Any other interface is its own receiver.
func (d *Devices) Receiver(index int) int { return d.top(d.ByIndex[index]).Attrs().Index }

// CanAttach reports whether an interface is ready for a hook: it is up and has Ethernet headers. A bond also needs a
// port, which decides between XDP and TC.
func (d *Devices) CanAttach(index int) bool {
	if !d.HasEthernet(index) {
		return false
	}

	up := d.ByIndex[index].Attrs().Flags&net.FlagUp != 0
	emptyBond := d.isBond(index) && len(d.ports[index]) == 0
	return up && !emptyBond
}

// Receiving returns the interfaces that can be the first to receive packets from clients and servers.
func (d *Devices) Receiving() (indexes []int) {
	for _, device := range d.All {
		if receivesPackets(device, d.All) {
			indexes = append(indexes, device.Attrs().Index)
		}
	}
	return indexes
}

// Entrances returns the interfaces on which packets for an interface's addresses arrive. A macvlan's packets may
// arrive on its parent, because Linux answers ARP on both. An ipvlan's packets always do.
func (d *Devices) Entrances(index int) (indexes []int) {
	device := d.ByIndex[index]
	if device == nil {
		return nil
	}
	if receivesPackets(device, d.All) {
		indexes = append(indexes, index)
	}

	a := device.Attrs()
	hasLocalParent := (device.Type() == "macvlan" || device.Type() == "ipvlan") && a.NetNsID < 0
	if hasLocalParent && a.Flags&net.FlagUp != 0 {
		indexes = append(indexes, d.Entrances(a.ParentIndex)...)
	}

	return indexes
}

// NeededEntrances is Entrances for an interface that has a VIP, or leads to a NAT server. A tunnel
// that carries Ethernet counts too: the interface below it sees only the outer packets.
func (d *Devices) NeededEntrances(index int) []int {
	overlays := []string{"vxlan", "geneve", "gretap", "ip6gretap"}
	if d.CanAttach(index) && d.Receiver(index) == index && slices.Contains(overlays, d.ByIndex[index].Type()) {
		return []int{index}
	}
	return d.Entrances(index)
}

// Addressed returns the indexes of the interfaces on which packets for the given addresses arrive (see Entrances). Only
// global addresses count. An interface may be listed more than once.
func (d *Devices) Addressed(addresses []Address) (indexes []int) {
	seen := map[int]bool{}
	for _, a := range addresses {
		if a.Global && !seen[a.Index] {
			seen[a.Index] = true
			indexes = append(indexes, d.Entrances(a.Index)...)
		}
	}

	return indexes
}
