package attach

import (
	"maps"
	"slices"

	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// With --vlan-xdp, a trunk runs an XDP program that reads tags: see bpf/hook/trunk.h. Its VLANs then count as being at XDP,
// although no XDP program is attached to them.

// MaxIngress is the size of the programs' maps by interface index. An interface with this index or a higher one has no row.
const MaxIngress = 4096

// Trunks returns the indexes of the interfaces on which XDP reads tags, in ascending order.
func (h Hooks) Trunks() []int {
	return slices.DeleteFunc(h.Indexes(), func(index int) bool { return !h[index].ReadsTags() })
}

// SendsByXDP reports whether XDP may send by a VLAN. The VLAN needs no hook for that.
func (h Hooks) SendsByXDP(index int, devices *pins.Devices) bool {
	vlan, isVLAN := devices.VLAN(index)
	return isVLAN && h[vlan.Trunk].ReadsTags() && h[index] != pins.AskedForTC && index < MaxIngress
}

// keepingTags returns the sorted names of the VLANs that have a hook, and keep their tags in the frames.
func (h Hooks) keepingTags(devices *pins.Devices) (names []string) {
	for index := range h {
		if devices.KeepsTags(index) {
			names = append(names, devices.ByIndex[index].Attrs().Name)
		}
	}

	slices.Sort(names)
	return names
}

// withVLANXDP returns the hooks with XDP on the trunks that can have it or, if on is false, on none.
func (h Hooks) withVLANXDP(on bool, devices *pins.Devices) Hooks {
	next := maps.Clone(h)
	if on {
		next.addTrunks(devices)
	}

	for index, why := range next {
		switch {
		case on && why == pins.CarriesVLANs:
			next[index] = devices.ChooseForTrunk(index)
		case on && why == pins.AskedForXDP && devices.CarriesVLANs(index):
			next[index] = pins.AskedToReadTags
		case !on && why == pins.ReadsTags:
			next[index] = devices.Choose(index)
		case !on && why == pins.AskedToReadTags:
			next[index] = pins.AskedForXDP
		}
	}

	next.followTrunks(devices)
	return next
}

// addTrunks attaches the trunks of the attached VLANs, where that gives them XDP. A trunk often has no address of its own.
func (h Hooks) addTrunks(devices *pins.Devices) {
	for _, index := range h.Indexes() {
		if trunk := h.trunkToAdd(index, devices); trunk != 0 {
			h[trunk] = pins.ReadsTags
		}
	}
}

// trunkToAdd returns the trunk of a VLAN if it has no hook and could read tags, or else 0.
func (h Hooks) trunkToAdd(index int, devices *pins.Devices) int {
	vlan, isVLAN := devices.VLAN(index)
	if !isVLAN || h[index] == pins.AskedForTC || h[vlan.Trunk] != 0 {
		return 0
	}

	canAttach := devices.CanAttach(vlan.Trunk) && devices.Receiver(vlan.Trunk) == vlan.Trunk
	if !canAttach || devices.ChooseForTrunk(vlan.Trunk) != pins.ReadsTags {
		return 0
	}
	return vlan.Trunk
}

// followTrunks sets the hook of each VLAN: XDP if its trunk reads tags, and otherwise TC.
func (h Hooks) followTrunks(devices *pins.Devices) {
	for index, why := range h {
		switch {
		case h.SendsByXDP(index, devices):
			h[index] = pins.TrunkReadsTags
		case why == pins.TrunkReadsTags:
			h[index] = pins.VirtualDevice
		}
	}
}

// leaveTrunk moves the VLANs of a trunk to TC, when the trunk has failed to get XDP.
func (h Hooks) leaveTrunk(trunk int, devices *pins.Devices) {
	for index, why := range h {
		if vlan, _ := devices.VLAN(index); why == pins.TrunkReadsTags && vlan.Trunk == trunk {
			h[index] = pins.VirtualDevice
		}
	}
}
