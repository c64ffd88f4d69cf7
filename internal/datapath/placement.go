package datapath

import (
	"net"
	"os"

	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// SharedHook names other programs that see an interface's incoming packets, in the order in which they run.
type SharedHook struct {
	Interface string   `json:"interface"`
	Before    []string `json:"before,omitempty"` // the data path gets only what these pass on
	After     []string `json:"after,omitempty"`  // these don't see what the data path forwards
}

// attachedInterfaces returns the attached interfaces that still exist, sorted by name.
func (f folder) attachedInterfaces() ([]Interface, error) {
	var s Status
	err := f.addInterfaces(&s)
	return s.Interfaces, err
}

// addInterfaces fills in the fields of a Status that describe interfaces. It compares the hooks that the data path has
// recorded with the programs that are attached in the kernel.
func (f folder) addInterfaces(s *Status) error {
	if _, err := os.Stat(f.Pin(directorMapDoors)); err != nil { // a version that has only XDP links
		s.Interfaces, err = f.XDPInterfaces()
		return err
	}
	devices, attached, err := f.ifaceHooks()
	if err != nil {
		return err
	}
	s.Interfaces, s.OtherVLANs = attached.interfaces(devices), otherVLANs(attached, devices)
	r, _, err := f.readRoster(devices, attached)
	if err != nil {
		return err
	}
	r = r.followed(devices, attached)
	s.Missing = r.missing(devices)
	s.Deleted = len(s.Missing)
	s.LRO = namesWithLRO(devices, attached)
	s.addUnattached(r, attached, devices)
	if err := f.addAdvice(s.Interfaces, attached, devices); err != nil {
		return err
	}

	corrected := attached.corrected(devices)
	for _, i := range s.Interfaces {
		if corrected[i.Index] != attached[i.Index] {
			s.NeedTC = append(s.NeedTC, devices.Interface(i.Index, corrected[i.Index]))
		}
		if err := f.addPlace(s, i, devices); err != nil {
			return err
		}
	}
	local, err := pins.FindTC(localHook.on(pins.Loopback), f.Pin(localHook.pin(loopbackIndex)))
	s.HasPair = local.Attached && devices.ByIndex[loopbackIndex].Attrs().Flags&net.FlagUp != 0
	return err
}

// addUnattached names the interfaces that the roster calls for, and that are not attached.
func (s *Status) addUnattached(r roster, attached ifaceHooks, devices *pins.Devices) {
	var addressed []int
	if len(attached) == maxInterfaces { // otherwise the next command attaches those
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

// addAdvice says for each card at TC what its driver objects to, and which commands would give it XDP.
func (f folder) addAdvice(interfaces []Interface, attached ifaceHooks, devices *pins.Devices) error {
	notes, err := f.readCardNotes()
	if err != nil {
		return err
	}

	for at := range interfaces {
		i := &interfaces[at]
		advice := devices.Advise(i.Index, attached[i.Index], notes.Refusals[i.Index])

		i.Detail = advice.Detail
		i.Remedy = advice.Remedy("drover", "datapath", "load", "--hook", string(advice.Then), "-i", i.Name)
	}
	return nil
}

func (f folder) addPlace(s *Status, i Interface, devices *pins.Devices) error {
	kind, device := entryHook, devices.ByIndex[i.Index]
	if i.Hook == pins.XDP {
		kind = handOverHook
	}
	place, err := pins.FindTC(kind.on(i), f.Pin(kind.pin(i.Index)))
	if err != nil {
		return err
	}
	runsXDP := pins.XDPMode(device) != ""
	if !place.Attached || i.Hook == pins.XDP && !runsXDP {
		s.Detached = append(s.Detached, i.Name)
		return nil
	}
	if i.Hook == pins.TC && runsXDP {
		place.Before = append([]string{pins.XDPProgram(device) + " (XDP)"}, place.Before...)
	}
	if len(place.Before)+len(place.After) > 0 {
		s.Shared = append(s.Shared, SharedHook{i.Name, place.Before, place.After})
	}
	return nil
}

// otherVLANs returns the VLAN devices that have no hook of their own, although their parent interface has
// one. Their packets go to the host.
func otherVLANs(attached ifaceHooks, devices *pins.Devices) (names []string) {
	for _, device := range devices.All {
		a := device.Attrs()
		if device.Type() == "vlan" && attached[a.ParentIndex] != 0 && attached[a.Index] == 0 && attached[a.MasterIndex] == 0 {
			names = append(names, a.Name)
		}
	}
	return names
}
