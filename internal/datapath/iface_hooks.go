package datapath

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"github.com/cilium/ebpf"

	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// ifaceHooks maps each attached interface's index to its hook (XDP or TC) and the reason for that choice. It is stored
// in the pinned map "doors".
type ifaceHooks map[int]pins.Reason

// readIfaceHooks reads the map "doors", skipping interfaces that no longer exist.
func readIfaceHooks(m *ebpf.Map, devices *pins.Devices) (ifaceHooks, error) {
	all, err := readUint32Map(m)
	return existingHooks(all, devices), err
}

func existingHooks(stored map[uint32]uint32, devices *pins.Devices) ifaceHooks {
	found := ifaceHooks{}
	for index, why := range stored {
		if devices.ByIndex[int(index)] != nil {
			found[int(index)] = pins.Reason(why)
		}
	}
	return found
}

func (d ifaceHooks) write(m *ebpf.Map) error {
	all := map[uint32]uint32{}
	for index, why := range d {
		all[uint32(index)] = uint32(why)
	}
	return writeUint32Map(m, all)
}

// ifaceHooks returns the network devices and the hook of each attached interface, whichever version loaded the data
// path.
func (f folder) ifaceHooks() (devices *pins.Devices, attached ifaceHooks, err error) {
	if devices, err = pins.ReadDevices(); err != nil {
		return nil, nil, err
	}
	m, err := ebpf.LoadPinnedMap(f.Pin(directorMapDoors), nil)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		attached, err = f.legacyIfaceHooks(devices)
	case err != nil:
		err = fmt.Errorf("open the pinned map %s: %w", directorMapDoors, err)
	default:
		defer m.Close()
		attached, err = readIfaceHooks(m, devices)
	}
	return devices, attached, err
}

// at reports whether the interface is attached at the given hook.
func (d ifaceHooks) at(index int, hook pins.Hook) bool {
	return d[index] != 0 && d[index].Hook() == hook
}

func (d ifaceHooks) useXDP() bool {
	for index := range d {
		if d.at(index, pins.XDP) {
			return true
		}
	}
	return false
}

// indexes returns the indexes of the attached interfaces, in ascending order.
func (d ifaceHooks) indexes() []int { return slices.Sorted(maps.Keys(d)) }

// addedTo returns the indexes of the interfaces that the earlier hooks lack.
func (d ifaceHooks) addedTo(earlier ifaceHooks) []int {
	return slices.DeleteFunc(d.indexes(), func(index int) bool { return earlier[index] != 0 })
}

// interfaces returns the attached interfaces, sorted by name.
func (d ifaceHooks) interfaces(devices *pins.Devices) (all []Interface) {
	for index, why := range d {
		all = append(all, devices.Interface(index, why))
	}
	slices.SortFunc(all, func(a, b Interface) int { return strings.Compare(a.Name, b.Name) })
	return all
}

// corrected switches interfaces to TC if XDP would do harm there, as on a NIC that has gained a VLAN. It switches none
// otherwise, because attaching or detaching XDP resets many NICs.
func (d ifaceHooks) corrected(devices *pins.Devices) ifaceHooks {
	next := maps.Clone(d)
	for index, why := range d {
		if why != pins.DriverHasXDP {
			continue
		}

		chosen := devices.Choose(index)
		awaitsPorts := chosen == pins.VirtualPort && len(devices.XDPPorts(index)) == 0
		if !chosen.SparesAttached() && !awaitsPorts {
			next[index] = chosen
		}
	}
	return next
}

// withoutResets chooses TC for each interface that would get XDP while one of its cards has a carrier.
func (d ifaceHooks) withoutResets(devices *pins.Devices) ifaceHooks {
	next := maps.Clone(d)
	for index, why := range d {
		if why.Hook() == pins.XDP && pins.XDPMode(devices.ByIndex[index]) == "" && devices.HasLiveCard(index) {
			next[index] = pins.AvoidsReset
		}
	}
	return next
}

// maxInterfaces is the size of the map "doors".
const maxInterfaces = 4096

// errTooManyInterfaces is the reason why an interface beyond maxInterfaces has no hook.
var errTooManyInterfaces = errors.New("the data path takes at most 4,096 interfaces")

// limited leaves out the interfaces beyond maxInterfaces, and returns their indexes. Those that are attached stay, and then
// the oldest.
func (d ifaceHooks) limited(attached ifaceHooks) (next ifaceHooks, excess []int) {
	added := d.addedTo(attached)
	over := min(len(d)-maxInterfaces, len(added))
	if over <= 0 {
		return d, nil
	}

	next, excess = maps.Clone(d), added[len(added)-over:]
	for _, index := range excess {
		delete(next, index)
	}
	return next, excess
}

// GainingXDP names the interfaces that are at TC for lack of XDP, although their drivers have it. They move when they are
// next attached. Versions 0.2.0 and 0.3.0 left every card like that on Linux 6.3 and later.
func GainingXDP() (names []string, err error) {
	err = withFolder(func(f folder) error {
		devices, attached, err := f.ifaceHooks()
		names = attached.gainingXDP(devices)
		return err
	})
	return names, err
}

func (d ifaceHooks) gainingXDP(devices *pins.Devices) (names []string) {
	for _, i := range d.interfaces(devices) {
		if d[i.Index] == pins.DriverLacksXDP && devices.Choose(i.Index) == pins.DriverHasXDP {
			names = append(names, i.Name)
		}
	}
	return names
}

// with returns a copy of d, the table of each attached interface's hook (XDP or TC), with the given interfaces added. An
// interface that is already attached keeps its hook, unless the argument hook is set or XDP no longer suits the interface.
func (d ifaceHooks) with(interfaces []Interface, hook pins.Hook, devices *pins.Devices) (next ifaceHooks, warnings []string) {
	next = d.corrected(devices)
	for _, i := range interfaces {
		switch {
		case hook == pins.TC:
			next[i.Index] = pins.AskedForTC
		case hook == pins.XDP:
			next[i.Index] = pins.AskedForXDP
			if devices.CarriesVLANs(i.Index) {
				warnings = append(warnings, fmt.Sprintf(`%s carries VLANs, and XDP must see their tags: run "ethtool -K %[1]s rxvlan off"`, i.Name))
			}
		case hook == pins.Auto || d[i.Index] == 0:
			next[i.Index] = devices.Choose(i.Index)
		}
	}
	return next, warnings
}

// readUint32Map reads a BPF hash map with 32-bit keys and values.
func readUint32Map(m *ebpf.Map) (map[uint32]uint32, error) {
	all := map[uint32]uint32{}
	var key, value uint32
	entries := m.Iterate()
	for entries.Next(&key, &value) {
		all[key] = value
	}
	if err := entries.Err(); err != nil {
		return nil, fmt.Errorf("read map %s: %w", m, err)
	}
	return all, nil
}

// writeUint32Map makes a BPF hash map with 32-bit keys and values hold exactly the entries in want.
func writeUint32Map(m *ebpf.Map, want map[uint32]uint32) error {
	have, err := readUint32Map(m)
	for key := range have {
		if _, ok := want[key]; !ok && err == nil {
			err = m.Delete(key)
		}
	}
	for key, value := range want {
		if have[key] != value && err == nil {
			err = m.Put(key, value)
		}
	}
	if err != nil {
		return fmt.Errorf("write map %s: %w", m, err)
	}
	return nil
}
