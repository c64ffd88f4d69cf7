package datapath

import (
	"errors"
	"fmt"
	"maps"
	"sync/atomic"

	"github.com/cilium/ebpf"
	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// deviceChanges lists the writes that would bring the device maps in line with the actual interfaces. It is usually
// empty, and then the caller needs no lock.
type deviceChanges struct {
	actual []directorDevice // the current rows of the devices map
	rows   map[uint32]directorDevice
	macs   map[uint32]uint64 // by interface index
	ports  map[uint32]uint32 // the desired content of xdp_ports; nil: no change
}

func newDeviceChanges(is []directorDevice) *deviceChanges {
	return &deviceChanges{actual: is, rows: map[uint32]directorDevice{}, macs: map[uint32]uint64{}}
}

// readDevices returns all rows of the devices map.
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

// freeGone frees the rows of the devices map whose interfaces no longer exist. The BPF programs allocate a row for every
// interface that a route leads to. A cached next hop that still refers to a freed row is looked up again within 200 ms
// (HOP_REFRESH).
func (c *deviceChanges) freeGone(all []netlink.Link) deviceIndexes {
	exists := map[uint32]bool{0: true}
	for _, device := range all {
		exists[uint32(device.Attrs().Index)] = true
	}
	rows := make(deviceIndexes, len(c.actual))
	for row, d := range c.actual {
		if exists[d.Ifindex] {
			rows[row] = d.Ifindex
		} else {
			c.rows[uint32(row)] = directorDevice{}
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
// xdp_ports maps the interface index that XDP sees to the attached interface's index. Both also cover the ports of a bond
// that uses XDP, because XDP sees the port's index, not the bond's.
func (c *deviceChanges) compareIngress(m *directorMaps, devices *pins.Devices, attached ifaceHooks) error {
	ports := map[uint32]uint32{}
	for index := range attached {
		device, seenAs := devices.ByIndex[index], []int{index}
		if device == nil {
			continue
		}
		if attached.at(index, pins.XDP) {
			seenAs = append(seenAs, devices.XDPPorts(index)...)
			for _, port := range seenAs {
				ports[uint32(port)] = uint32(index)
			}
		}
		for _, port := range seenAs {
			if err := c.setMAC(m, uint32(port), macWord(device.Attrs().HardwareAddr)|virtualMACFlag(devices.All, index)); err != nil {
				return err
			}
		}
	}
	is, err := readUint32Map(m.XdpPorts)
	if !maps.Equal(is, ports) {
		c.ports = ports
	}
	return err
}

func (c *deviceChanges) setMAC(maps *directorMaps, index uint32, mac uint64) error {
	if index >= maxIngress {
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
	return len(c.rows)+len(c.macs) == 0 && c.ports == nil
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
	if c.ports == nil {
		return nil
	}
	return c.writePorts(maps)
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
	return errors.Join(writeUint32Map(maps.XdpPorts, c.ports), control.close())
}
