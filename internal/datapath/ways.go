package datapath

import (
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/cilium/ebpf"
	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/pins"
)

// Values of the map meetings: MEET_* of bpf/pair.h. An interface without one is met by XDP alone.
const (
	meetAtTC  uint32 = 1
	meetAtXDP uint32 = 2 // the user says that its frames are ready
)

// ways is what the kernel says of the interfaces: where packets can be met, and which devices take frames from XDP.
type ways struct {
	all      []netlink.Link
	links    map[int]netlink.Link   // by index
	features map[int]driverFeatures // nil: the kernel does not say
}

func readWays() (*ways, error) {
	all, err := netlink.LinkList()
	if err != nil {
		return nil, fmt.Errorf("list the interfaces: %w", err)
	}
	w := &ways{all: all, links: map[int]netlink.Link{}}
	for _, link := range all {
		w.links[link.Attrs().Index] = link
	}
	w.features, err = readFeatures()
	return w, err
}

// offWire tells whether an interface's frames come off a wire, each by itself and with its checksum: its device has
// a parent on a bus, or it is a bond of such. What a host hands to itself (veth, tap, a bridge, a VLAN device) may be
// several frames in one, and leaves the checksum to a device that is yet to come.
func (w *ways) offWire(index int) bool {
	link := w.links[index]
	if link == nil {
		return false
	}
	if link.Type() != "bond" {
		return link.Attrs().ParentDev != ""
	}
	ports := 0
	for port, other := range w.links {
		if other.Attrs().MasterIndex != index {
			continue
		}
		if !w.offWire(port) {
			return false
		}
		ports++
	}
	return ports > 0
}

// can tells whether a driver has some features; yes where the kernel does not say: then attaching shows it.
func (w *ways) can(index int, features driverFeatures) bool {
	return w.features == nil || w.features[index]&features == features
}

// whyGeneric gives the reason why an interface is not met in native mode, or "".
func (w *ways) whyGeneric(index int) string {
	switch {
	case !w.offWire(index):
		return "for a " + w.links[index].Type() + " device; the faster native mode needs a network card whose driver has XDP"
	case !w.can(index, driverRuns|driverRedirect):
		return "for a driver without XDP; the faster native mode needs a network card whose driver has it"
	}
	return ""
}

// chooseModes gives generic mode to the interfaces that need it, unless the user chooses.
func chooseModes(o Options, interfaces []Interface) ([]Interface, error) {
	if o.Generic || o.Native {
		return interfaces, nil
	}
	w, err := readWays()
	if err != nil {
		return nil, err
	}
	chosen := make([]Interface, 0, len(interfaces))
	for _, i := range interfaces {
		if w.whyGeneric(i.Index) != "" {
			i.Mode = pins.ModeGeneric
		}
		chosen = append(chosen, i)
	}
	return chosen, nil
}

// believe notes that the frames of interfaces are ready for XDP, and that their links take frames from it.
func believe(maps *directorMaps, interfaces []Interface) error {
	for _, i := range interfaces {
		if err := maps.Meetings.Put(uint32(i.Index), meetAtXDP); err != nil {
			return fmt.Errorf("note how %s is met: %w", i.Name, err)
		}
	}
	return nil
}

// describeMeetings notes which of the attached interfaces are met at TC.
func (w *ways) describeMeetings(maps *directorMaps, changes *deviceChanges, attached []netlink.Link) error {
	control, err := mapArray[directorControl](maps.Controls)
	if err != nil {
		return err
	}
	defer control.close() //nolint:errcheck // only read
	inner := atomic.LoadUint32(&control.at(0).Inner)
	if changes.unpaired = inner != 0 && w.links[int(inner)] == nil; changes.unpaired {
		inner = 0
	}
	changes.pairs = usesPair(inner)
	for _, device := range attached {
		index := device.Attrs().Index
		meeting := meetingOf(maps, index)
		if pins.XDPMode(device) == pins.ModeNative && (w.offWire(index) || meeting == meetAtXDP) {
			continue
		}
		if meeting != meetAtTC {
			changes.meetings[uint32(index)] = meetAtTC
		}
		changes.pairs |= usesPair(uint32(index))
	}
	changes.repair = atomic.LoadUint32(&control.at(0).Uses)&usesPairs != changes.pairs
	return nil
}

// writeMeetings is a part of write.
func (c *deviceChanges) writeMeetings(maps *directorMaps) error {
	for index, meeting := range c.meetings {
		var err error
		if meeting != 0 {
			err = maps.Meetings.Put(index, meeting)
		} else if err = maps.Meetings.Delete(index); errors.Is(err, ebpf.ErrKeyNotExist) {
			err = nil
		}
		if err != nil {
			return fmt.Errorf("note how interface %d is met: %w", index, err)
		}
	}
	if !c.repair && !c.unpaired {
		return nil
	}
	control, err := mapArray[directorControl](maps.Controls)
	if err != nil {
		return err
	}
	if c.unpaired {
		atomic.StoreUint32(&control.at(0).Outer, 0)
		atomic.StoreUint32(&control.at(0).Inner, 0)
	}
	word := &control.at(0).Uses
	atomic.StoreUint32(word, atomic.LoadUint32(word)&^usesPairs|c.pairs) // the lock is held
	return control.close()
}

// meetingOf gives how an interface is met; 0: by XDP alone.
func meetingOf(maps *directorMaps, index int) (meeting uint32) {
	if maps.Meetings.Lookup(uint32(index), &meeting) != nil {
		return 0
	}
	return meeting
}

func believed(maps *directorMaps, index int) bool { return meetingOf(maps, index) == meetAtXDP }

// takes tells whether a device is known to send the frames that XDP redirects to it, now and later. A veth may say
// so today, and stop when its far end's GRO is switched off.
func (w *ways) takes(maps *directorMaps, index int, mode string) bool {
	if !w.offWire(index) && !believed(maps, index) {
		return false
	}
	if w.features == nil {
		return mode == pins.ModeNative
	}
	return w.can(index, driverTakes)
}

// describeOthers notes the same of devices that the programs are not attached to, and that routes lead to.
func (w *ways) describeOthers(maps *directorMaps, changes *deviceChanges, attached []netlink.Link) {
	for row, d := range changes.is {
		index := int(d.Ifindex)
		isAttached := slices.ContainsFunc(attached, func(device netlink.Link) bool { return device.Attrs().Index == index })
		if w.links[index] == nil || isAttached {
			continue
		}
		d.Flags &^= deviceTakes
		if w.takes(maps, index, "") {
			d.Flags |= deviceTakes
		}
		changes.describe(uint32(row), d)
	}
}
