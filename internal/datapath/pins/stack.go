package pins

import (
	"slices"

	"github.com/vishvananda/netlink"
)

// This file answers how devices are stacked: ports below bonds and bridges, VLANs above their parents.

// isCard reports whether a device sits on a hardware bus.
func isCard(device netlink.Link) bool { return device != nil && device.Attrs().ParentDev != "" }

// IsPhysical reports whether a device sits on a hardware bus, or is a bond of such devices. Those receive single frames
// with complete checksums. A virtual device may receive several frames as one packet, or an unfinished checksum, and
// XDP can't see either.
func (d *Devices) IsPhysical(index int) bool {
	if !d.isBond(index) {
		return isCard(d.ByIndex[index])
	}

	ports := d.ports[index]
	return len(ports) > 0 && !slices.ContainsFunc(ports, func(port int) bool { return !d.IsPhysical(port) })
}

func (d *Devices) isBond(index int) bool {
	return d.ByIndex[index] != nil && d.ByIndex[index].Type() == "bond"
}

// XDPPorts returns the devices to which an interface hands its XDP program, and whose indexes that program sees. They
// are a bond's ports, and the virtual function behind Hyper-V's card.
func (d *Devices) XDPPorts(index int) (all []int) {
	if !d.isBond(index) && !isCard(d.ByIndex[index]) {
		return nil
	}

	for _, port := range d.ports[index] {
		all = append(all, port)
		all = append(all, d.XDPPorts(port)...)
	}
	return all
}

// SeenByXDP returns the interface indexes that an interface's XDP program sees: its own, and those of its XDPPorts.
func (d *Devices) SeenByXDP(index int) []int { return append([]int{index}, d.XDPPorts(index)...) }

// CardIndexes returns the indexes of the Cards of these interfaces.
func (d *Devices) CardIndexes(interfaces []int) (indexes []int) {
	for _, index := range interfaces {
		for _, card := range d.Cards(index) {
			indexes = append(indexes, card.Attrs().Index)
		}
	}
	return indexes
}

// Cards returns the network cards by which an interface receives its packets: itself, its ports, and the cards of its
// parent.
func (d *Devices) Cards(index int) (cards []netlink.Link) {
	device := d.ByIndex[index]
	if device == nil {
		return nil
	}

	if isCard(device) {
		cards = append(cards, device)
	}
	for _, port := range d.ports[index] {
		cards = append(cards, d.Cards(port)...)
	}
	return append(cards, d.Cards(parentOf(device))...)
}

// parentOf returns the index of the device below a VLAN or its like, or 0 if this namespace has none.
func parentOf(device netlink.Link) int {
	isChild := slices.Contains([]string{"vlan", "macvlan", "macvtap", "ipvlan"}, device.Type())
	if !isChild || device.Attrs().NetNsID >= 0 {
		return 0
	}
	return device.Attrs().ParentIndex
}

// CarriesVLANs reports whether a device has a VLAN device on top of it. NICs strip the tag before XDP runs,
// so XDP would mistake the VLAN's packets for untagged ones.
func (d *Devices) CarriesVLANs(index int) bool { return d.trunks[index] }

// top returns the device at which the host receives a device's packets.
func (d *Devices) top(device netlink.Link) netlink.Link {
	master := d.ByIndex[device.Attrs().MasterIndex]
	if master == nil {
		return device
	}
	if !isCard(master) && !slices.Contains([]string{"bridge", "bond", "team"}, master.Type()) {
		return device // a VRF's members are interfaces in their own right
	}

	return d.top(master)
}
