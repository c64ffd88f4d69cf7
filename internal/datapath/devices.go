package datapath

import (
	"net"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/datapath/attach"
	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// describeDevices writes to the maps what the programs can't find out themselves, such as each interface's MAC.
// Existing rows stay in place, because next hops refer to them.
func describeDevices(maps *directorMaps, attached attach.Hooks) error {
	devices, err := pins.ReadDevices()
	if err != nil {
		return err
	}

	changes, err := compareDevices(maps, devices, attached)
	if err != nil {
		return err
	}

	return changes.write(maps)
}

// compareDevices returns the differences between the device maps and the actual interfaces.
func compareDevices(maps *directorMaps, devices *pins.Devices, attached attach.Hooks) (*deviceChanges, error) {
	changes, err := readDeviceChanges(maps)
	if err != nil {
		return nil, err
	}
	changes.freeGone(devices)

	desired := changes.withRowsFor(attached.Indexes(), devices)
	for row, d := range desired {
		index := int(d.Ifindex)
		if attached[index] != 0 { // the programs have described the others, which routes lead to
			d = newDevice(devices.ByIndex[index])
		}

		d.Flags &^= deviceTakes | deviceHasPorts
		if acceptsRedirects(devices, attached, index) {
			d.Flags |= deviceTakes
		}
		if d.Flags&deviceTakes != 0 && devices.HidesFailedTX(index) {
			d.Flags &^= deviceTX // the kernel itself reports a failed redirect
		}
		if attached[index].RunsXDP() && len(devices.XDPPorts(index)) > 0 {
			d.Flags |= deviceHasPorts
		}
		changes.describe(row, d)
	}
	return changes, changes.compareIngress(maps, devices, attached)
}

// acceptsRedirects reports whether a device is known to send the frames that XDP redirects to it, now and later. A
// virtual device counts only if the user chose XDP for it, because a veth's ability depends on its peer. A device that
// runs XDP without being one of our XDP interfaces never counts: its ability may end when that program is detached.
func acceptsRedirects(devices *pins.Devices, attached attach.Hooks, index int) bool {
	if pins.XDPMode(devices.ByIndex[index]) != "" && !attached[index].RunsXDP() {
		return false
	}
	if devices.Distrusts(index, attached[index]) {
		return false
	}

	return (devices.IsPhysical(index) || attached[index].ForcesXDP()) && devices.AcceptsRedirects(index)
}

func newDevice(device netlink.Link) directorDevice {
	attrs := device.Attrs()
	d := directorDevice{
		Ifindex: uint32(attrs.Index),
		Mac:     macWord(attrs.HardwareAddr),
		Mtu:     uint32(attrs.MTU),
	}

	// On veth XDP_TX arrives only where the peer has an XDP program too; a redirect always does.
	if device.Type() != "veth" {
		d.Flags |= deviceTX
	}

	return d
}

// macWord packs a MAC address into the low 48 bits, in wire order.
func macWord(mac net.HardwareAddr) uint64 {
	var word uint64
	for i, b := range mac {
		if i < 6 {
			word |= uint64(b) << (8 * i)
		}
	}

	return word
}
