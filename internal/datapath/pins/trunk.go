package pins

import "github.com/vishvananda/netlink"

// A trunk is a card or bond with VLANs on top of it. XDP can read their tags only if the cards don't strip them.

// A VLAN is an IEEE 802.1Q interface.
type VLAN struct {
	Trunk    int // the index of its parent
	ID       uint16
	Priority uint16 // in the tags of the packets that it forwards
}

// VLAN describes an interface that is an IEEE 802.1Q VLAN on a device of this namespace.
func (d *Devices) VLAN(index int) (v VLAN, ok bool) {
	link, isVLAN := d.ByIndex[index].(*netlink.Vlan)
	if !isVLAN || link.VlanProtocol == netlink.VLAN_PROTOCOL_8021AD || !d.Exists(parentOf(link)) {
		return v, false
	}

	return VLAN{Trunk: parentOf(link), ID: uint16(link.VlanId), Priority: uint16(link.EgressQosMap[0])}, true
}

// KeepsTags reports whether an interface is a VLAN with reorder_hdr off. Linux puts the tag back into its frames, so the
// programs at TC don't recognise them.
func (d *Devices) KeepsTags(index int) bool {
	link, isVLAN := d.ByIndex[index].(*netlink.Vlan)

	// The kernel leaves the flags out if none is set.
	return isVLAN && (link.ReorderHdr == nil || !*link.ReorderHdr)
}

// ChooseForTrunk is Choose for a trunk on which XDP may read tags.
func (d *Devices) ChooseForTrunk(index int) Reason {
	why := d.chooseByDriver(index)
	if why == DriverHasXDP {
		return ReadsTags
	}
	return why
}

func (d *Devices) stripping() offload {
	return offload{"VLAN stripping", d.settings.Stripping, d.settings.SetStripping}
}

// CardsThatStrip returns the cards below these interfaces that take VLAN tags off before XDP runs, each once.
func (d *Devices) CardsThatStrip(indexes []int) []Interface {
	return d.cardsWith(d.stripping(), indexes)
}

// SetStripping turns a card's stripping of VLAN tags on or off, and waits for its link.
func (d *Devices) SetStripping(index int, on bool) error {
	return d.setOffload(d.stripping(), index, on)
}
