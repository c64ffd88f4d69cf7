package datapath

import (
	"errors"
	"fmt"

	"github.com/cilium/ebpf"
	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/pins"
)

// deviceChanges are the rows that have to be written so that the maps describe the interfaces as they are. Mostly there are
// none, and so nobody needs the lock for them.
type deviceChanges struct {
	is       []directorDevice // by row, as the map has it
	rows     map[uint32]directorDevice
	macs     map[uint32]uint64 // by interface index
	meetings map[uint32]uint32 // by interface index; 0: it has none any more
	pairs    uint32            // of usesPairs: those that are to be on,
	repair   bool              // and are not
	unpaired bool              // somebody has deleted the pair: nothing may be sent there
}

func newDeviceChanges(is []directorDevice) *deviceChanges {
	return &deviceChanges{is: is, rows: map[uint32]directorDevice{}, macs: map[uint32]uint64{}, meetings: map[uint32]uint32{}}
}

// readDevices reads all rows.
func readDevices(maps *directorMaps) ([]directorDevice, error) {
	keys := make([]uint32, maps.Devices.MaxEntries())
	rows := make([]directorDevice, len(keys))
	var cursor ebpf.MapBatchCursor
	n, err := maps.Devices.BatchLookup(&cursor, keys, rows, nil)
	if err != nil && !errors.Is(err, ebpf.ErrKeyNotExist) || n != len(rows) {
		return nil, fmt.Errorf("read devices: %d of %d rows: %w", n, len(rows), err)
	}
	return rows, nil
}

// attachedAmong gives the interfaces that have a pinned link, in the order of the links' names.
func (f folder) attachedAmong(all []netlink.Link) ([]netlink.Link, error) {
	links, err := f.LinkPins()
	if err != nil {
		return nil, err
	}
	var attached []netlink.Link
	for _, pin := range links {
		index, _, err := pins.LinkTarget(pin)
		if err != nil {
			return nil, err
		}
		for _, device := range all {
			if index != 0 && device.Attrs().Index == index {
				attached = append(attached, device)
			}
		}
	}
	return attached, nil
}

// freeGone frees the rows of interfaces that no longer exist: programs take one for each that a route
// leads to. A next hop that still names the row is looked up again within HOP_REFRESH.
func (c *deviceChanges) freeGone(all []netlink.Link) deviceIndexes {
	exists := map[uint32]bool{0: true}
	for _, device := range all {
		exists[uint32(device.Attrs().Index)] = true
	}
	rows := make(deviceIndexes, len(c.is))
	for row, d := range c.is {
		if exists[d.Ifindex] {
			rows[row] = d.Ifindex
		} else {
			c.rows[uint32(row)] = directorDevice{}
			c.meetings[d.Ifindex] = 0 // another may get its index
		}
	}
	return rows
}

func (c *deviceChanges) describe(row uint32, d directorDevice) {
	if c.is[row] != d {
		c.rows[row] = d
	}
}

func (c *deviceChanges) setMAC(maps *directorMaps, index uint32, mac uint64) error {
	var is uint64
	if err := maps.IngressMacs.Lookup(index, &is); err != nil {
		return fmt.Errorf("read the MAC of interface %d: %w", index, err)
	}
	if is != mac {
		c.macs[index] = mac
	}
	return nil
}

func (c *deviceChanges) none() bool {
	return len(c.rows)+len(c.macs)+len(c.meetings) == 0 && !c.repair && !c.unpaired
}

func (c *deviceChanges) write(maps *directorMaps) error {
	for row, d := range c.rows {
		if err := maps.Devices.Put(row, d); err != nil {
			return fmt.Errorf("describe interface %d: %w", d.Ifindex, err)
		}
	}
	for index, mac := range c.macs {
		if err := maps.IngressMacs.Put(index, mac); err != nil {
			return fmt.Errorf("describe interface %d: %w", index, err)
		}
	}
	return c.writeMeetings(maps)
}
