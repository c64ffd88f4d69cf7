package attach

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

// Hooks maps each attached interface's index to its hook (XDP or TC) and the reason for that choice. It is stored
// in the pinned map "doors".
type Hooks map[int]pins.Reason

// hooksPin is the name under which every version pins the map of Hooks.
const hooksPin = "doors"

// HooksIn reads the map "doors", skipping interfaces that no longer exist.
func HooksIn(m *ebpf.Map, devices *pins.Devices) (Hooks, error) {
	all, err := pins.ReadUint32Map(m)
	return existingHooks(all, devices), err
}

func existingHooks(stored map[uint32]uint32, devices *pins.Devices) Hooks {
	found := Hooks{}
	for index, why := range stored {
		if devices.ByIndex[int(index)] != nil {
			found[int(index)] = pins.Reason(why)
		}
	}

	return found
}

// Write stores the hooks in the map "doors".
func (h Hooks) Write(m *ebpf.Map) error {
	all := map[uint32]uint32{}
	for index, why := range h {
		all[uint32(index)] = uint32(why)
	}
	return pins.WriteUint32Map(m, all)
}

// ReadHooks returns the network devices and the hook of each attached interface, whichever version loaded the data
// path.
func ReadHooks(f pins.Folder) (devices *pins.Devices, attached Hooks, err error) {
	if devices, err = pins.ReadDevices(); err != nil {
		return nil, nil, err
	}

	m, err := ebpf.LoadPinnedMap(f.Pin(hooksPin), nil)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		attached, err = legacyHooks(f, devices)
	case err != nil:
		err = fmt.Errorf("open the pinned map %s: %w", hooksPin, err)
	default:
		defer m.Close()
		attached, err = HooksIn(m, devices)
	}

	return devices, attached, err
}

// At reports whether the interface is attached at the given hook.
func (h Hooks) At(index int, hook pins.Hook) bool {
	return h[index] != 0 && h[index].Hook() == hook
}

// UseXDP reports whether any interface runs XDP.
func (h Hooks) UseXDP() bool { return len(h.runningXDP()) > 0 }

// runningXDP returns the indexes of the interfaces to which an XDP program is attached.
func (h Hooks) runningXDP() []int {
	return slices.DeleteFunc(h.Indexes(), func(index int) bool { return !h[index].RunsXDP() })
}

// Indexes returns the indexes of the attached interfaces, in ascending order.
func (h Hooks) Indexes() []int { return slices.Sorted(maps.Keys(h)) }

// addedTo returns the indexes of the interfaces that the earlier hooks lack.
func (h Hooks) addedTo(earlier Hooks) []int {
	return slices.DeleteFunc(h.Indexes(), func(index int) bool { return earlier[index] != 0 })
}

// interfaces returns the attached interfaces, sorted by name.
func (h Hooks) interfaces(devices *pins.Devices) (all []pins.Interface) {
	for index, why := range h {
		all = append(all, devices.Interface(index, why))
	}
	slices.SortFunc(all, func(a, b pins.Interface) int { return strings.Compare(a.Name, b.Name) })
	return all
}

// corrected switches interfaces to TC if XDP would do harm there, as on a NIC that has gained a VLAN. It switches none
// otherwise, because attaching or detaching XDP resets many NICs.
func (h Hooks) corrected(devices *pins.Devices) Hooks {
	next := maps.Clone(h)
	for index, why := range h {
		if !why.RunsXDP() || why.Asked() {
			continue
		}

		chosen := devices.Choose(index)
		if why == pins.ReadsTags {
			chosen = devices.ChooseForTrunk(index)
		}

		awaitsPorts := chosen == pins.VirtualPort && len(devices.XDPPorts(index)) == 0
		if !chosen.SparesAttached() && !awaitsPorts {
			next[index] = chosen
		}
	}

	return next
}

// WithoutResets chooses TC for each interface that would get XDP while one of its cards has a carrier.
func (h Hooks) WithoutResets(devices *pins.Devices) Hooks {
	next := maps.Clone(h)
	for index, why := range h {
		if why.RunsXDP() && pins.XDPMode(devices.ByIndex[index]) == "" && devices.HasLiveCard(index) {
			next[index] = pins.AvoidsReset
			next.leaveTrunk(index, devices)
		}
	}

	return next
}

// MaxInterfaces is the size of the map "doors".
const MaxInterfaces = 4096

// ErrTooManyInterfaces is the reason why an interface beyond MaxInterfaces has no hook.
var ErrTooManyInterfaces = errors.New("the data path takes at most 4,096 interfaces")

// limited leaves out the interfaces beyond MaxInterfaces, and returns their indexes. It prefers to keep the attached
// interfaces, and then the oldest.
func (h Hooks) limited(attached Hooks) (next Hooks, excess []int) {
	added := h.addedTo(attached)
	over := min(len(h)-MaxInterfaces, len(added))
	if over <= 0 {
		return h, nil
	}

	next = maps.Clone(h)
	excess = added[len(added)-over:]
	for _, index := range excess {
		delete(next, index)
	}
	return next, excess
}

// GainingXDP names the interfaces that are at TC for lack of XDP, although their drivers have it.
func (h Hooks) GainingXDP(devices *pins.Devices) (names []string) {
	for _, i := range h.interfaces(devices) {
		if h[i.Index] == pins.DriverLacksXDP && devices.Choose(i.Index) == pins.DriverHasXDP {
			names = append(names, i.Name)
		}
	}
	return names
}

// with returns a copy of h, the table of each attached interface's hook (XDP or TC), with the given
// interfaces added. An interface that is already attached keeps its hook, unless the argument hook
// is set or XDP no longer suits the interface.
func (h Hooks) with(interfaces []pins.Interface, hook pins.Hook, devices *pins.Devices) Hooks {
	next := h.corrected(devices)
	for _, i := range interfaces {
		switch {
		case hook == pins.TC:
			next[i.Index] = pins.AskedForTC
		case hook == pins.XDP:
			next[i.Index] = pins.AskedForXDP
		case hook == pins.Auto || h[i.Index] == 0:
			next[i.Index] = devices.Choose(i.Index)
		}
	}

	return next
}
