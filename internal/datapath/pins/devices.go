package pins

import (
	"fmt"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/sys/rtnl"
)

// Devices is a snapshot of the network devices.
type Devices struct {
	All      []netlink.Link
	ByIndex  map[int]netlink.Link
	byName   map[string]int
	ports    map[int][]int          // by the index of their master
	trunks   map[int]bool           // the parents of VLANs
	features map[int]driverFeatures // nil: the kernel does not say
	buses    string                 // sysfs's folder of buses
	settings settings
}

// ReadDevices lists the devices of the calling thread's network namespace.
func ReadDevices() (*Devices, error) {
	all, err := rtnl.Links()
	if err != nil {
		return nil, fmt.Errorf("list the interfaces: %w", err)
	}
	features, err := readFeatures()
	return newDevices(all, features), err
}

func newDevices(all []netlink.Link, features map[int]driverFeatures) *Devices {
	d := &Devices{
		All:      all,
		ByIndex:  map[int]netlink.Link{},
		byName:   map[string]int{},
		ports:    map[int][]int{},
		trunks:   map[int]bool{},
		features: features,
		buses:    "/sys/bus",
		settings: kernelSettings,
	}

	for _, device := range all {
		a := device.Attrs()
		d.ByIndex[a.Index] = device
		for _, name := range append([]string{a.Name}, a.AltNames...) {
			d.byName[name] = a.Index
		}

		if a.MasterIndex != 0 {
			d.ports[a.MasterIndex] = append(d.ports[a.MasterIndex], a.Index)
		}
		if device.Type() == "vlan" {
			d.trunks[parentOf(device)] = true
		}
	}
	return d
}

// Choose picks the hook for an interface: XDP for a physical device whose driver supports it, and TC otherwise. Before
// Linux 6.3 the kernel does not report driver support, and only attaching shows it.
func (d *Devices) Choose(index int) Reason {
	why := d.chooseByDriver(index)
	if d.CarriesVLANs(index) && d.IsPhysical(index) && why != DriverLacksXDP {
		return CarriesVLANs
	}
	return why
}

func (d *Devices) chooseByDriver(index int) Reason {
	const needed = driverRuns | driverRedirect
	switch {
	case !d.IsPhysical(index) && d.isBond(index):
		return VirtualPort
	case !d.IsPhysical(index):
		return VirtualDevice
	case d.features != nil && d.features[index]&needed != needed:
		return DriverLacksXDP
	case d.hasDriver(index, driverVMXNet3):
		return DriverUnsafe
	case d.hidesHeaders(index):
		return HidesHeaders
	case d.isLargeVirtio(index) && d.features == nil: // before Linux 6.3
		return DropsLargeFrames
	case d.isLargeVirtio(index):
		return DropsAtFirst
	}

	return DriverHasXDP
}

// ChooseOr returns the Reason that decides an interface's hook: AskedForTC or AskedForXDP if the user asked for that
// hook, and otherwise the result of Choose.
func (d *Devices) ChooseOr(index int, asked Hook) Reason {
	switch asked {
	case TC:
		return AskedForTC
	case XDP:
		return AskedForXDP
	}

	return d.Choose(index)
}

// AcceptsRedirects reports whether a driver, as currently configured, sends the frames that XDP redirects to it. If the
// kernel does not say, only a driver that runs an XDP program is trusted.
func (d *Devices) AcceptsRedirects(index int) bool {
	if d.features == nil {
		return d.ByIndex[index] != nil && XDPMode(d.ByIndex[index]) == ModeNative
	}
	return d.features[index]&driverTransmit != 0
}

// Distrusts reports whether a driver's XDP code must be avoided, also for sending. why is the
// reason for the interface's hook, or 0 if it has none. A user asks for TC to get round a driver's
// bug.
func (d *Devices) Distrusts(index int, why Reason) bool {
	return why == AskedForTC || !why.ForcesXDP() && d.hasDriver(index, driverVMXNet3)
}

// Interface returns the description of the device with the given index: its name, its hook, and the
// reason for that hook. The hook follows from the argument "why".
func (d *Devices) Interface(index int, why Reason) Interface {
	i := Interface{Index: index, Mode: ModeGeneric, Hook: why.Hook(), Why: why.String(), Asked: why.Asked()}
	if device := d.ByIndex[index]; device != nil {
		i.Name = device.Attrs().Name
	}

	i.ReadsTags = why.ReadsTags()
	if vlan, isVLAN := d.VLAN(index); isVLAN && why == TrunkReadsTags {
		i.Trunk = d.ByIndex[vlan.Trunk].Attrs().Name
	}

	if i.Hook == XDP {
		i.Mode = ModeNative
	}

	return i
}

// Exists reports whether a device has this index.
func (d *Devices) Exists(index int) bool { return d.ByIndex[index] != nil }

// HasEthernet reports whether a device's packets begin with an Ethernet header.
func (d *Devices) HasEthernet(index int) bool {
	return d.ByIndex[index] != nil && d.ByIndex[index].Attrs().EncapType == "ether"
}

// Receivers maps each interface to the one at which the host receives its packets: a port maps to its bridge or bond.
// It rejects an interface on which XDP unpacks a real server's tunnels, because a director there would balance the
// inner packets again.
func (d *Devices) Receivers(interfaces []Interface) (receivers []Interface, warnings []string, err error) {
	for _, i := range interfaces {
		if i.Index == Loopback.Index || d.ByIndex[i.Index] == nil { // lo always has its hooks
			continue
		}

		top := d.top(d.ByIndex[i.Index]).Attrs()
		if XDPProgram(d.ByIndex[top.Index]) == ServerProgram {
			return nil, nil, &ForeignProgramError{Interface: top.Name, Program: ServerProgram}
		}
		if top.Index != i.Index {
			warnings = append(warnings, fmt.Sprintf("%s is a port of %s: attaching to %[2]s", i.Name, top.Name))
		}

		receivers = append(receivers, Interface{Name: top.Name, Index: top.Index})
	}

	return receivers, warnings, nil
}
