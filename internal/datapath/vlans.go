package datapath

import (
	"errors"
	"maps"
	"net"
	"slices"
	"sync/atomic"

	"github.com/drover-lvs/drover/internal/datapath/attach"
	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// The layout of a tag's control information (IEEE 802.1Q, Section 9.6).
const (
	vlanIDBits        = 12
	vlanPriorityShift = 13
)

// vlanMaps has the contents of the maps in which a trunk's XDP program finds its VLANs: see bpf/maps/vlan.h.
type vlanMaps struct {
	entrances entranceRows
	exits     map[uint32]uint64 // by interface index
}

// exitWord returns a union vlan_exit.
func exitWord(trunkRow uint32, v pins.VLAN) uint64 {
	return uint64(bigEndian(v.Priority<<vlanPriorityShift|v.ID))<<16 | uint64(trunkRow)
}

// desiredVLANs returns what the maps should have for these hooks. TC takes the frames that have no room in them.
func desiredVLANs(m *directorMaps, devices *pins.Devices, hooks attach.Hooks) (vlanMaps, error) {
	desired := vlanMaps{entranceRows{}, map[uint32]uint64{}}
	if len(hooks.Trunks()) == 0 {
		return desired, nil
	}

	rows, err := readDevices(m.Devices)
	rowOf := map[int]uint32{}
	for row, d := range rows {
		rowOf[int(d.Ifindex)] = row
	}

	for _, device := range devices.All {
		index := device.Attrs().Index
		vlan, _ := devices.VLAN(index)
		if !hooks.SendsByXDP(index, devices) || rowOf[vlan.Trunk] == 0 || device.Attrs().Flags&net.FlagUp == 0 {
			continue
		}

		desired.exits[uint32(index)] = exitWord(rowOf[vlan.Trunk], vlan)
		if hooks[index] != pins.TrunkReadsTags {
			continue
		}

		for _, port := range devices.SeenByXDP(vlan.Trunk) {
			desired.entrances.add(port, vlan.ID, index)
		}
	}
	return desired, err
}

func readVLANs(m *directorMaps) (actual vlanMaps, err error) {
	if actual.entrances, err = readEntrances(m.VlanEntrances); err != nil {
		return actual, err
	}

	exits, err := mapArray[uint64](m.VlanExits)
	if err != nil {
		return actual, err
	}

	actual.exits = map[uint32]uint64{}
	for index, word := range exits.elements {
		if word != 0 {
			actual.exits[uint32(index)] = word
		}
	}
	return actual, exits.close()
}

// compareVLANs returns what the maps have, and what they should have.
func compareVLANs(m *directorMaps, devices *pins.Devices, hooks attach.Hooks) (actual, desired vlanMaps, err error) {
	if actual, err = readVLANs(m); err != nil {
		return actual, desired, err
	}

	desired, err = desiredVLANs(m, devices, hooks)
	return actual, desired, err
}

func (v vlanMaps) equal(other vlanMaps) bool {
	return maps.EqualFunc(v.entrances, other.entrances, slices.Equal) && maps.Equal(v.exits, other.exits)
}

// describeVLANs writes the trunks' VLANs to the BPF maps. Call it while each VLAN that enters or leaves the maps has
// the TC program that takes frames from XDP.
func describeVLANs(m *directorMaps, devices *pins.Devices, hooks attach.Hooks) error {
	actual, desired, err := compareVLANs(m, devices, hooks)
	if err != nil || actual.equal(desired) {
		return err
	}
	return desired.replace(m, actual)
}

// replace writes the maps. A frame that has found its entrance also finds its exit, and the bit that makes the path ask for
// its VLAN. The caller holds the lock.
func (v vlanMaps) replace(m *directorMaps, old vlanMaps) (err error) {
	control, err := mapArray[directorControl](m.Controls)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, control.close()) }()

	exits, err := mapArray[uint64](m.VlanExits)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, exits.close()) }()

	atomic.OrUint32(&control.at(0).Uses, usesTrunks)
	for index, word := range v.exits {
		atomic.StoreUint64(exits.at(index), word)
	}
	if err := v.entrances.write(m.VlanEntrances); err != nil {
		return err
	}

	pins.WaitForPrograms()

	for index := range old.exits {
		atomic.StoreUint64(exits.at(index), v.exits[index])
	}
	if len(v.entrances) == 0 {
		atomic.AndUint32(&control.at(0).Uses, ^uint32(usesTrunks))
	}
	return nil
}
