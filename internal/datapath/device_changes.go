package datapath

import (
	"errors"
	"fmt"
	"maps"
	"sync/atomic"

	"github.com/cilium/ebpf"

	"github.com/drover-lvs/drover/internal/datapath/attach"
	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// deviceChanges lists the writes that would bring the device maps in line with the actual interfaces. It is usually
// empty, and then the caller needs no lock.
type deviceChanges struct {
	actual deviceRows // what the devices map has
	faults cardFaults

	freed     []uint32 // rows
	goneCards []uint32 // interface indexes
	rows      deviceRows
	macs      map[uint32]uint64 // by interface index
	ports     map[uint32]uint32 // the desired content of xdp_ports; nil: no change
}

// readDeviceChanges returns an empty list of changes to the maps as they are.
func readDeviceChanges(m *directorMaps) (*deviceChanges, error) {
	actual, err := readDevices(m.Devices)
	if err != nil {
		return nil, err
	}

	faults, err := readCardFaults(m.Cards)
	if err != nil {
		return nil, err
	}
	return &deviceChanges{actual: actual, faults: faults, rows: deviceRows{}, macs: map[uint32]uint64{}}, nil
}

// freeGone frees what the maps have for interfaces that no longer exist. The BPF programs allocate a row for every
// interface that a route leads to. A cached next hop that still refers to a freed row is looked up again within 200 ms
// (HOP_REFRESH).
func (c *deviceChanges) freeGone(devices *pins.Devices) {
	for row, d := range c.actual {
		if !devices.Exists(int(d.Ifindex)) {
			c.freed = append(c.freed, row)
			delete(c.actual, row)
		}
	}

	for index := range c.faults {
		if !devices.Exists(int(index)) {
			c.goneCards = append(c.goneCards, index)
		}
	}
}

// withRowsFor returns the rows in use, and a new one for each of these interfaces that has none.
func (c *deviceChanges) withRowsFor(indexes []int, devices *pins.Devices) deviceRows {
	hasRow := map[int]bool{}
	for _, d := range c.actual {
		hasRow[int(d.Ifindex)] = true
	}

	rows := maps.Clone(c.actual)
	for _, index := range indexes {
		if !hasRow[index] && devices.Exists(index) {
			rows.reserve(uint32(index))
		}
	}
	return rows
}

func (c *deviceChanges) describe(row uint32, d directorDevice) {
	if c.actual[row] != d {
		c.rows[row] = d
	}
}

// compareIngress records the updates that two BPF maps need. ingress_macs holds the MAC of each attached interface.
// xdp_ports maps the interface index that XDP sees to the attached interface's index. Both also cover the ports of an
// interface that uses XDP, because XDP sees a port's index.
func (c *deviceChanges) compareIngress(m *directorMaps, devices *pins.Devices, attached attach.Hooks) error {
	ports := map[uint32]uint32{}
	virtual := virtualMACFlags(devices.All)
	for index := range attached {
		device := devices.ByIndex[index]
		seenAs := []int{index}

		if device == nil {
			continue
		}

		if attached[index].RunsXDP() {
			seenAs = devices.SeenByXDP(index)
			for _, port := range seenAs {
				ports[uint32(port)] = uint32(index)
			}
		}

		for _, port := range seenAs {
			if err := c.setMAC(m, uint32(port), macWord(device.Attrs().HardwareAddr)|virtual[index]); err != nil {
				return err
			}
		}
	}

	is, err := pins.ReadUint32Map(m.XdpPorts)
	if !maps.Equal(is, ports) {
		c.ports = ports
	}

	return err
}

func (c *deviceChanges) setMAC(maps *directorMaps, index uint32, mac uint64) error {
	if index >= attach.MaxIngress {
		return nil
	}

	var is uint64
	if err := maps.IngressMacs.Lookup(index, &is); err != nil {
		return fmt.Errorf("read the MAC of interface %d: %w", index, err)
	}

	if is != mac {
		c.macs[index] = mac
	}

	return nil
}

func (c *deviceChanges) empty() bool {
	return len(c.freed)+len(c.goneCards)+len(c.rows)+len(c.macs) == 0 && c.ports == nil
}

func (c *deviceChanges) write(maps *directorMaps) error {
	if err := c.writeRows(maps.Devices); err != nil {
		return err
	}

	for _, index := range c.goneCards {
		if err := maps.Cards.Delete(index); err != nil {
			return fmt.Errorf("forget interface %d: %w", index, err)
		}
	}

	for index, mac := range c.macs {
		if err := maps.IngressMacs.Put(index, mac); err != nil {
			return fmt.Errorf("describe interface %d: %w", index, err)
		}
	}
	if c.ports == nil {
		return nil
	}
	return c.writePorts(maps)
}

func (c *deviceChanges) writeRows(devices *ebpf.Map) error {
	all, err := mapArray[directorDevice](devices)
	if err != nil {
		return err
	}

	for _, row := range c.freed {
		storeDevice(all.at(row), directorDevice{})
	}
	for row, d := range c.rows {
		storeDevice(all.at(row), d)
	}
	return all.close()
}

func (c *deviceChanges) writePorts(maps *directorMaps) error {
	control, err := mapArray[directorControl](maps.Controls)
	if err != nil {
		return err
	}

	uses := atomic.LoadUint32(&control.at(0).Uses) &^ usesBonds
	for port, index := range c.ports {
		if port != index {
			uses |= usesBonds
		}
	}

	atomic.StoreUint32(&control.at(0).Uses, uses) // the lock is held
	return errors.Join(pins.WriteUint32Map(maps.XdpPorts, c.ports), control.close())
}
