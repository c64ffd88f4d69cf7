package datapath

import (
	"encoding/binary"
	"fmt"
	"slices"
	"testing"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

const wideMTU = 9000

// A cutScene has services of every kind, and cables to watch all that a packet becomes.
type cutScene struct {
	*rig
	cables map[string]cable
}

// eachCutScene runs a test at TC and at XDP.
func eachCutScene(t *testing.T, test func(t *testing.T, s cutScene)) {
	t.Helper()
	for _, w := range []way{byTC, handedToTC} {
		t.Run(string(w), func(t *testing.T) { test(t, newCutScene(t, w)) })
	}
}

func newCutScene(t *testing.T, w way) cutScene {
	t.Helper()

	s := cutScene{newTunnelScene(t), map[string]cable{}}
	for _, p := range fullNATPools {
		for _, protocol := range protocols {
			s.addFullNAT(p.service(protocol), p.server())
		}
	}

	s.addService(families[0].service(lvs.SCTP, masqPort), families[0].destination(serverPort, lvs.Masquerade, 1))
	if w == byTC {
		s.cables[frontName], s.cables[backName] = s.plugIn(t)
	} else {
		s.wire(t, w)
		attachAtIngress(t, s.borrowed.programsAtTC(t).SendSegment, "lo")
		s.cables[frontName] = newCable(t, frontName+"_peer")
		s.cables[backName] = newCable(t, backName+"_peer")
	}

	for name := range s.cables {
		must.NoError(t, netlink.LinkSetMTU(links.Device(t, name+"_peer"), wideMTU))
	}

	t.Cleanup(func() {
		if t.Failed() {
			t.Log("outcomes:", s.outcomes())
		}
	})

	return s
}

// A narrowing is a way through the director, from a wide link to a narrow one.
type narrowing struct {
	from, to cable
	mtu      int
	overhead int  // bytes of a tunnel's headers
	anyID    bool // the director draws the identification
}

// narrow sets the MTU of the interface by which packets leave, and makes the other one wide.
func (s cutScene) narrow(t *testing.T, out string, mtu int) narrowing {
	t.Helper()
	in := map[string]string{frontName: backName, backName: frontName}[out]
	must.NoError(t, netlink.LinkSetMTU(links.Device(t, in), wideMTU))
	must.NoError(t, netlink.LinkSetMTU(links.Device(t, out), mtu))
	s.turn(250) // so that hops are looked up again
	return narrowing{from: s.cables[in], to: s.cables[out], mtu: mtu}
}

// sized returns the packet without DF, and with an IP length.
func (s ipPacket) sized(length int) ipPacket {
	s.mayFragment = true
	s.payload = pattern(length - s.headerBytes())
	return s
}

// carries sends frames, and returns the result of reassembles.
func (n narrowing) carries(t *testing.T, want ipPacket, frames ...[]byte) []int {
	t.Helper()
	for _, frame := range frames {
		n.from.send(t, offloads{}, frame)
	}
	return n.reassembles(t, want)
}

// reassembles reads frames until it has all of a packet, and compares each with that part of want. It returns their IP
// lengths, without a tunnel's headers.
func (n narrowing) reassembles(t *testing.T, want ipPacket) (lengths []int) {
	t.Helper()

	data := want.transport(t)
	got := make([]byte, len(data))
	for missing := len(data); missing > 0; {
		frame := n.to.next(t)
		if len(frame) > ethernetHeader+n.mtu {
			t.Fatalf("a frame of %d bytes on a link of %d", len(frame), n.mtu)
		}
		if n.overhead > 0 {
			frame = slices.Concat(frame[:12], []byte{0x08, 0x00}, maskTunnel(t, frame)[ethernetHeader+n.overhead:])
		}
		if n.anyID && lengths == nil {
			want.number = binary.BigEndian.Uint16(frame[ethernetHeader+4:]) - 0xbeef
		}

		offset, part := fragmentIn(frame)
		end := min(offset+len(part), len(data))
		piece := want.frame(t)
		if len(part) != len(data) {
			piece = want.fragment(t, data[offset:end], offset, end < len(data))
		}

		sameBytes(t, fmt.Sprintf("%d bytes at %d of %d", len(part), offset, len(data)), piece, frame)
		missing -= copy(got[offset:], part)
		lengths = append(lengths, len(frame)-ethernetHeader)
	}

	sameBytes(t, "reassembled", data, got)
	return lengths
}

// fragmentIn returns the data of a frame's packet or fragment, and its offset.
func fragmentIn(frame []byte) (offset int, data []byte) {
	switch ip := frame[ethernetHeader:]; {
	case ip[0]>>4 == 4:
		return int(binary.BigEndian.Uint16(ip[6:]) << 3), ip[4*(ip[0]&0xf):]
	case ip[6] == 44:
		return int(binary.BigEndian.Uint16(ip[42:]) &^ 7), ip[48:]
	default:
		return 0, ip[40:]
	}
}
