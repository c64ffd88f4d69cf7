package datapath

import (
	"fmt"
	"net"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/pins"
)

// Flags of a device: DEVICE_* in bpf/types.h.
const (
	deviceTX      = 1
	deviceGeneric = 2
	deviceTakes   = 4
)

// maxIngress is one more than the highest interface index whose MAC the programs check.
const maxIngress = 4096

// attachedInterfaces are those that exist.
func (f folder) attachedInterfaces() ([]Interface, error) {
	all, err := f.Attachments()
	if err != nil {
		return nil, err
	}
	var live []Interface
	for _, a := range all {
		if a.Index != 0 {
			live = append(live, a.Interface)
		}
	}
	return live, nil
}

// describeLoaded is describeDevices after a load.
func (f folder) describeLoaded(o Options, interfaces []Interface, maps *directorMaps) error {
	if o.Native {
		if err := believe(maps, interfaces); err != nil {
			return err
		}
	}
	return f.describeDevices(maps)
}

// describeDevices tells the programs what they cannot find out: the MACs that frames for this machine
// have, and with which addresses to ask for neighbours. It keeps the rows that are there, as next hops
// point to them.
func (f folder) describeDevices(maps *directorMaps) error {
	changes, err := f.deviceChanges(maps)
	if err != nil {
		return err
	}
	return changes.write(maps)
}

// deviceChanges compares what the maps say of the interfaces with what is.
func (f folder) deviceChanges(maps *directorMaps) (*deviceChanges, error) {
	w, err := readWays()
	if err != nil {
		return nil, err
	}
	attached, err := f.attachedAmong(w.all)
	if err != nil {
		return nil, err
	}
	rows, err := readDevices(maps)
	if err != nil {
		return nil, err
	}
	changes := newDeviceChanges(rows)
	indexes := changes.freeGone(w.all)
	for _, device := range attached {
		index := uint32(device.Attrs().Index)
		row, ok := indexes.of(index)
		if !ok {
			continue // more than the table holds; the programs count what they must drop
		}
		mode := pins.XDPMode(device)
		d, err := newDevice(device, mode)
		if err != nil {
			return nil, err
		}
		if w.takes(maps, int(index), mode) {
			d.Flags |= deviceTakes
		}
		changes.describe(row, d)
		if index < maxIngress {
			if err := changes.setMAC(maps, index, d.Mac|virtualAmong(w.all, int(index))); err != nil {
				return nil, err
			}
		}
	}
	w.describeOthers(maps, changes, attached)
	return changes, w.describeMeetings(maps, changes, attached)
}

// deviceIndexes has the interface index in each row of the devices map; 0 is a free row.
type deviceIndexes []uint32

func deviceRows(maps *directorMaps) (deviceIndexes, error) {
	devices, err := readDevices(maps)
	rows := make(deviceIndexes, len(devices))
	for row, d := range devices {
		rows[row] = d.Ifindex
	}
	return rows, err
}

// of gives the row of an interface, a free one if it has none. Row 0 is nobody's.
func (rows deviceIndexes) of(index uint32) (row uint32, ok bool) {
	for _, wanted := range []uint32{index, 0} {
		for row := 1; row < len(rows); row++ {
			if rows[row] == wanted {
				rows[row] = index
				return uint32(row), true
			}
		}
	}
	return 0, false
}

func newDevice(device netlink.Link, mode string) (directorDevice, error) {
	attrs := device.Attrs()
	d := directorDevice{
		Ifindex: uint32(attrs.Index), Mac: macWord(attrs.HardwareAddr), Mtu: uint32(attrs.MTU),
	}
	// On veth XDP_TX arrives only where the peer has an XDP program too; a redirect always does.
	if device.Type() != "veth" {
		d.Flags |= deviceTX
	}
	if mode == pins.ModeGeneric {
		d.Flags |= deviceGeneric
	}
	addresses, err := netlink.AddrList(device, netlink.FAMILY_ALL)
	if err != nil {
		return d, fmt.Errorf("list the addresses of %s: %w", attrs.Name, err)
	}
	for _, a := range addresses {
		if v4 := a.IP.To4(); v4 != nil {
			if d.Addr4 == 0 && a.Scope == int(netlink.SCOPE_UNIVERSE) && !isHost(a.IPNet) {
				d.Addr4 = uint32(v4[0]) | uint32(v4[1])<<8 | uint32(v4[2])<<16 | uint32(v4[3])<<24
			}
		} else if a.IP.IsLinkLocalUnicast() && a.Flags&unix.IFA_F_TENTATIVE == 0 {
			copy(d.Addr6.Byte[:], a.IP)
		}
	}
	return d, nil
}

// isHost: a single address on an interface is a VIP more often than the director's own.
func isHost(n *net.IPNet) bool {
	ones, bits := n.Mask.Size()
	return ones == bits
}

// macWord puts a MAC into the low 48 bits as it lies on the wire.
func macWord(mac net.HardwareAddr) uint64 {
	var word uint64
	for i, b := range mac {
		if i < 6 {
			word |= uint64(b) << (8 * i)
		}
	}
	return word
}
