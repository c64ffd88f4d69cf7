package attach

import (
	"net"
	"os"

	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// Status describes the attached interfaces, and what is wrong with them.
type Status struct {
	Interfaces []pins.Interface // sorted by name
	Detached   []string         // interfaces whose hook was removed
	Missing    []string         // interfaces that should have a hook and don't exist
	Excess     []string         // interfaces without a hook, because too many have one
	LRO        []string         // cards that have LRO on
	KeepTags   []string         // VLANs with reorder_hdr off
	NeedTC     []pins.Interface // interfaces that use XDP and no longer suit it
	OtherVLANs []string         // VLANs on attached interfaces that are not attached themselves
	VLANXDP    bool             // the user has asked for XDP on trunks
	Loopback   bool             // lo is up and has its hook

	// Shared has the other programs that see an interface's incoming packets, by interface index.
	Shared map[int]pins.Placement
}

// ReadStatus compares the hooks that the data path has recorded with the programs that are attached in the kernel.
// With an error, it returns what it has found so far.
func ReadStatus(f pins.Folder) (*Status, error) {
	s := &Status{Shared: map[int]pins.Placement{}}
	return s, addInterfaces(f, s)
}

func addInterfaces(f pins.Folder, s *Status) error {
	if _, err := os.Stat(f.Pin(hooksPin)); err != nil { // a version that has only XDP links
		s.Interfaces, err = f.XDPInterfaces()
		return err
	}

	devices, attached, err := ReadHooks(f)
	if err != nil {
		return err
	}

	s.Interfaces = attached.interfaces(devices)
	s.OtherVLANs = otherVLANs(attached, devices)

	r, _, err := readRoster(f, devices, attached)
	if err != nil {
		return err
	}

	r = r.followed(devices, attached)
	s.VLANXDP = r.VLANXDP
	s.Missing = r.missing(devices)
	s.LRO = namesWithLRO(devices, attached)
	s.KeepTags = attached.keepingTags(devices)
	s.addUnattached(r, attached, devices)

	if err := addAdvice(f, s.Interfaces, attached, devices); err != nil {
		return err
	}

	corrected := attached.corrected(devices)
	for _, i := range s.Interfaces {
		if corrected[i.Index] != attached[i.Index] {
			s.NeedTC = append(s.NeedTC, devices.Interface(i.Index, corrected[i.Index]))
		}
		if err := addPlace(f, s, i, attached[i.Index], devices); err != nil {
			return err
		}
	}

	local, err := pins.FindTC(localHook.on(pins.Loopback), f.Pin(localHook.pin(pins.Loopback.Index)))
	s.Loopback = local.Attached && devices.ByIndex[pins.Loopback.Index].Attrs().Flags&net.FlagUp != 0
	return err
}

// addUnattached names the interfaces that the roster calls for, and that are not attached.
func (s *Status) addUnattached(r roster, attached Hooks, devices *pins.Devices) {
	var addressed []int
	if len(attached) == MaxInterfaces { // otherwise the next command attaches those
		addresses, _ := devices.Addresses() // without them, only the named interfaces are reported
		addressed = devices.Addressed(addresses)
	}

	desired, excess := r.hooks(devices, attached, nil, addressed).limited(attached)
	for _, i := range desired.interfaces(devices) {
		if attached[i.Index] == 0 { // it was created again
			s.Detached = append(s.Detached, i.Name)
		}
	}
	for _, index := range excess {
		s.Excess = append(s.Excess, devices.ByIndex[index].Attrs().Name)
	}
}

func addPlace(f pins.Folder, s *Status, i pins.Interface, why pins.Reason, devices *pins.Devices) error {
	kind := entryHook
	device := devices.ByIndex[i.Index]

	if i.Hook == pins.XDP {
		kind = handOverHook
	}

	place, err := pins.FindTC(kind.on(i), f.Pin(kind.pin(i.Index)))
	if err != nil {
		return err
	}

	runsXDP := pins.XDPMode(device) != ""
	if !place.Attached || why.RunsXDP() && !runsXDP {
		s.Detached = append(s.Detached, i.Name)
		return nil
	}

	if !why.RunsXDP() && runsXDP {
		place.Before = append([]string{pins.XDPProgram(device) + " (XDP)"}, place.Before...)
	}
	if len(place.Before)+len(place.After) > 0 {
		s.Shared[i.Index] = place
	}

	return nil
}

// otherVLANs returns the VLAN devices that have no hook of their own, although their parent interface has
// one. Their packets go to the host.
func otherVLANs(attached Hooks, devices *pins.Devices) (names []string) {
	for _, device := range devices.All {
		a := device.Attrs()
		if device.Type() == "vlan" &&
			attached[a.ParentIndex] != 0 &&
			attached[a.Index] == 0 &&
			attached[a.MasterIndex] == 0 {
			names = append(names, a.Name)
		}
	}

	return names
}
