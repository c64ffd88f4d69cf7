package datapath

import (
	"encoding/binary"
	"errors"
	"os/exec"
	"slices"
	"testing"

	"github.com/cilium/ebpf"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

// A cable is the far end of one of the rig's interfaces. It sends what a test run can't: GSO packets, and packets
// whose checksum is left to the device. It receives what a wire would carry, because the interface has no offloads.
type cable struct{ fd int }

// bigTCP is the size of the largest GSO packet that a cable sends.
const bigTCP = 100_000

// plugIn attaches the programs at TC, and returns the cables of front and back.
func (r *rig) plugIn(t *testing.T) (front, back cable) {
	t.Helper()
	need.Programs(t, "ethtool")

	tc := r.borrowed.programsAtTC(t)
	attachAtIngress(t, tc.SendSegment, "lo")

	var cables []cable
	for _, name := range []string{frontName, backName} {
		silencePeer(t, name)
		attachAtIngress(t, tc.DroverTc, name)
		must.NoError(t, exec.Command("ethtool", "-K", name, "tx", "off").Run())

		peer := links.Device(t, name+"_peer")
		must.NoError(t, netlink.LinkSetGSOMaxSize(peer, 2*bigTCP))
		must.NoError(t, netlink.LinkSetGSOIPv4MaxSize(peer, 2*bigTCP))
		cables = append(cables, newCable(t, name+"_peer"))
	}

	return cables[0], cables[1]
}

func newCable(t *testing.T, name string) cable {
	t.Helper()
	fd := listen(t, name)
	must.NoError(t, unix.SetsockoptInt(fd, unix.SOL_PACKET, unix.PACKET_VNET_HDR, 1))
	must.NoError(t, unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, 8<<20))
	must.NoError(t, unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_SNDBUFFORCE, 8<<20))
	return cable{fd}
}

// attachAtIngress uses clsact, which Linux 6.1 has too.
func attachAtIngress(t *testing.T, program *ebpf.Program, name string) {
	t.Helper()

	index := links.Device(t, name).Attrs().Index
	qdisc := &netlink.Clsact{QdiscAttrs: netlink.QdiscAttrs{
		LinkIndex: index, Handle: netlink.MakeHandle(0xffff, 0), Parent: netlink.HANDLE_CLSACT,
	}}
	must.NoError(t, netlink.QdiscAdd(qdisc))
	t.Cleanup(func() { must.NoError(t, netlink.QdiscDel(qdisc)) })

	must.NoError(t, netlink.FilterAdd(&netlink.BpfFilter{
		FilterAttrs: netlink.FilterAttrs{LinkIndex: index, Parent: netlink.HANDLE_MIN_INGRESS, Protocol: unix.ETH_P_ALL},
		Fd:          program.FD(), DirectAction: true,
	}))
}

// offloads is struct virtio_net_hdr (linux/virtio_net.h): the work that a sender leaves to the device.
type offloads struct {
	Flags, GSOType                                       uint8
	HeaderLength, GSOSize, ChecksumStart, ChecksumOffset uint16
}

func (c cable) send(t *testing.T, o offloads, frame []byte) {
	t.Helper()

	header, err := binary.Append(nil, binary.NativeEndian, o)
	must.NoError(t, err)

	err = unix.Send(c.fd, append(header, frame...), 0)
	if o.GSOType == unix.VIRTIO_NET_HDR_GSO_UDP_L4 && errors.Is(err, unix.EINVAL) {
		t.Skip("packet sockets send UDP with GSO since Linux 6.2")
	}
	if len(frame) > bigTCP && errors.Is(err, unix.EMSGSIZE) {
		t.Skip("the packet sockets of this kernel send no BIG TCP")
	}

	must.NoError(t, err)
}

// next waits for a frame from the data path. It skips multicast, which the interfaces send by themselves.
func (c cable) next(t *testing.T) (frame []byte) {
	t.Helper()

	buffer := make([]byte, 2048)
	must.Eventually(t, "a frame arrives", func() bool {
		n, err := unix.Read(c.fd, buffer)
		if errors.Is(err, unix.EAGAIN) {
			return false
		}

		must.NoError(t, err)
		frame = buffer[binary.Size(offloads{}):n]
		return frame[0]&1 == 0
	})

	return frame
}

// offloaded returns the frame as a local sender hands it to a device: the checksum covers only the pseudo-header,
// and the device is to cut the payload into segments of that size.
func (s ipPacket) offloaded(t *testing.T, size int) (offloads, []byte) {
	t.Helper()

	payload := s.payload
	s.payload = nil
	frame := append(s.frame(t), payload...)

	ip := frame[ethernetHeader:]
	headers := len(s.packet(t)) - len(s.transport(t))
	o := offloads{Flags: unix.VIRTIO_NET_HDR_F_NEEDS_CSUM, ChecksumOffset: 16, GSOSize: uint16(size)}
	var addresses, transport []byte
	if s.from.Addr().Is4() {
		o.GSOType = unix.VIRTIO_NET_HDR_GSO_TCPV4
		addresses = ip[12:20]
		transport = ip[headers:]
		putLength(ip[2:], len(ip))
		clear(ip[10:12])
		binary.BigEndian.PutUint16(ip[10:], ^onesSum(ip[:headers]))
	} else {
		o.GSOType = unix.VIRTIO_NET_HDR_GSO_TCPV6
		addresses = ip[8:40]
		transport = ip[headers:]
		putLength(ip[4:], len(ip)-40)
	}

	if s.protocol == lvs.UDP {
		o.GSOType = unix.VIRTIO_NET_HDR_GSO_UDP_L4
		o.ChecksumOffset = 6
		putLength(transport[4:], len(transport))
	}

	if len(payload) <= size {
		o.GSOType = unix.VIRTIO_NET_HDR_GSO_NONE
		o.GSOSize = 0
	}

	o.ChecksumStart = uint16(len(frame) - len(transport))
	pseudo := binary.BigEndian.AppendUint32(slices.Concat(addresses, []byte{0, byte(s.protocol)}), uint32(len(transport)))
	binary.BigEndian.PutUint16(transport[o.ChecksumOffset:], onesSum(pseudo))

	return o, frame
}

// putLength writes 0 for a length that does not fit, as BIG TCP does.
func putLength(field []byte, length int) {
	if length > 0xffff {
		length = 0
	}
	binary.BigEndian.PutUint16(field, uint16(length))
}

// segments returns the packets that a device makes of this one.
func (s ipPacket) segments(size int) (all []ipPacket) {
	for s.payload = range slices.Chunk(s.payload, size) {
		all = append(all, s)
		s.number++
		s.offset += uint32(size)
	}
	return all
}
