package attach

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"maps"
	"os"
	"slices"

	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// A roster lists by name the interfaces that should have a hook. The BPF map of attached interfaces ("doors") is not
// enough: it holds interface indexes, and a bond or VLAN that is created again gets a new index.
type roster struct {
	Auto       bool              `json:"auto,omitempty"`     // the user named no interface, so all with a global address get a hook
	VLANXDP    bool              `json:"vlan_xdp,omitempty"` // XDP reads VLAN tags on all trunks that can
	Interfaces map[string]member `json:"interfaces"`
}

// A member is what a roster, the list of interfaces that should have a hook, stores for one interface name.
type member struct {
	Index   int       `json:"index,omitempty"`   // when it was last seen, or its standInIndex
	Hook    pins.Hook `json:"hook,omitempty"`    // set if the user chose one
	Renamed bool      `json:"renamed,omitempty"` // the interface has another name, so this one is not missing
}

// readRoster returns the saved list of interfaces that should have a hook. If there is none, as after a load by an
// earlier version, it returns the attached interfaces, and stored is false.
func readRoster(f pins.Folder, devices *pins.Devices, attached Hooks) (r roster, stored bool, err error) {
	if err := pins.RefuseShared(pins.StateFolder()); err != nil {
		return r, false, err
	}

	text, err := os.ReadFile(f.RosterPath())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return r, false, fmt.Errorf("read the names of the interfaces: %w", err)
	}
	if json.Unmarshal(text, &r) == nil && r.Interfaces != nil {
		return r, true, nil
	}

	r = roster{Interfaces: map[string]member{}}
	r.add(attached.interfaces(devices)...)
	return r, false, nil
}

func writeRoster(f pins.Folder, r roster) error {
	if err := pins.WriteState(f.RosterPath(), r); err != nil {
		return fmt.Errorf("save the names of the interfaces: %w", err)
	}
	return nil
}

func (r roster) add(interfaces ...pins.Interface) {
	for _, i := range interfaces {
		r.Interfaces[i.Name] = member{Index: i.Index, Hook: i.AskedHook()}
	}
}

// expect adds an interface that has no hook yet. Without a hook, it keeps any that the user chose before.
func (r roster) expect(name string, hook pins.Hook) {
	was := r.Interfaces[name]
	m := member{Index: cmp.Or(was.Index, standInIndex(name)), Hook: cmp.Or(hook, was.Hook)}
	if hook == pins.Auto {
		m.Hook = ""
	}
	r.Interfaces[name] = m
}

// Expect records in the roster that these interfaces should have these hooks. It attaches none.
func Expect(f pins.Folder, hooks map[string]pins.Hook) error {
	devices, attached, err := ReadHooks(f)
	if err != nil {
		return err
	}
	r, _, err := readRoster(f, devices, attached)
	if err != nil {
		return err
	}

	for name, hook := range hooks {
		r.expect(name, hook)
	}
	return writeRoster(f, r)
}

func (r roster) equal(other roster) bool {
	return r.Auto == other.Auto && r.VLANXDP == other.VLANXDP && maps.Equal(r.Interfaces, other.Interfaces)
}

// followed returns a copy of the roster (the interfaces that should have a hook) with each interface's current index. A
// renamed interface is listed under its old and its new name, because it may be created again under either.
func (r roster) followed(devices *pins.Devices, attached Hooks) roster {
	next := roster{Auto: r.Auto, VLANXDP: r.VLANXDP, Interfaces: maps.Clone(r.Interfaces)}
	for name, m := range r.Interfaces {
		if index := devices.IndexOf(name); index != 0 {
			next.Interfaces[name] = member{Index: index, Hook: m.Hook}
		} else if attached[m.Index] != 0 {
			next.Interfaces[name] = member{Hook: m.Hook, Renamed: true}
			next.add(devices.Interface(m.Index, attached[m.Index]))
		}
	}

	return next
}

// missing returns the sorted names of the roster's interfaces that don't exist on the host. Call it on the result of
// roster.followed, so that a renamed interface does not count as missing.
func (r roster) missing(devices *pins.Devices) (names []string) {
	for name, m := range r.Interfaces {
		if !m.Renamed && devices.IndexOf(name) == 0 {
			names = append(names, name)
		}
	}

	slices.Sort(names)
	return names
}

// covered returns the indexes of the roster's interfaces, and of the bridges and bonds that these interfaces are
// ports of. Such a bridge gets its hook through its port. It needs no entry of its own, which would make it count as
// missing once it is deleted.
func (r roster) covered(devices *pins.Devices) map[int]bool {
	indexes := map[int]bool{}
	for name := range r.Interfaces {
		if index := devices.IndexOf(name); index != 0 {
			indexes[index], indexes[devices.Receiver(index)] = true, true
		}
	}

	return indexes
}

// hooks returns the hook that each interface should have. It starts from the current hooks (attached), and adds the
// interfaces that the roster lists by name or that the services use (needed). If the user named no interface, it also
// adds the interfaces with a global address (addressed).
func (r roster) hooks(devices *pins.Devices, attached Hooks, needed, addressed []int) Hooks {
	next := attached.corrected(devices)

	// XDP forbids some settings, such as a large MTU, so an interface gets its hook only once it is up.
	add := func(index int, why pins.Reason) {
		if next[index] == 0 && devices.CanAttach(index) {
			next[index] = why
		}
	}

	addReceiver := func(index int, hook pins.Hook) {
		index = devices.Receiver(index)
		if next[index] == 0 {
			add(index, devices.ChooseOr(index, hook))
		}
	}

	for _, name := range slices.Sorted(maps.Keys(r.Interfaces)) {
		if index := devices.IndexOf(name); index != 0 {
			addReceiver(index, r.Interfaces[name].Hook)
		}
	}

	for index := range attached {
		// The interface may have become a port, or its index may have been reused.
		if devices.Receiver(index) != index || !devices.HasEthernet(index) {
			delete(next, index)
			addReceiver(index, pins.Auto)
		}
	}

	if r.Auto {
		for _, index := range slices.Concat(addressed, needed) {
			if next[index] == 0 && pins.XDPProgram(devices.ByIndex[index]) != pins.ServerProgram {
				addReceiver(index, pins.Auto)
			}
		}
	}

	for _, index := range needed {
		add(index, pins.NotNamed)
	}

	return next.withVLANXDP(r.VLANXDP, devices)
}

// standInIndex returns the index that the roster has for an interface that has never existed. Real ones are smaller.
func standInIndex(name string) int { return int(1<<31 | crc32.ChecksumIEEE([]byte(name))) }

// RosterIndexes returns the roster's index of each name. It is empty if there is no roster.
func RosterIndexes(f pins.Folder) map[string]int {
	indexes := map[string]int{}
	r, _, _ := readRoster(f, &pins.Devices{}, nil) // the commands that need a roster report its errors
	for name, m := range r.Interfaces {
		indexes[name] = m.Index
	}
	return indexes
}

// newIndexes maps the old index to the new one, for each interface that has appeared since the roster was saved.
func (r roster) newIndexes(devices *pins.Devices) map[uint32]uint32 {
	moves := map[uint32]uint32{}
	for name, m := range r.Interfaces {
		index := devices.IndexOf(name)
		if index != 0 && m.Index != 0 && !devices.Exists(m.Index) {
			moves[uint32(m.Index)] = uint32(index)
		}
	}

	return moves
}
