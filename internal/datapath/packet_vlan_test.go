package datapath

import (
	"encoding/binary"
	"net"
	"net/netip"
	"slices"
	"testing"

	"github.com/cilium/ebpf"
	"github.com/gopacket/gopacket/layers"
	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

// The tags of a trunkScene. The frames that arrive have a priority, and those that leave by front get another.
const (
	frontID, backID = 10, 20
	arrivesByFront  = 3<<vlanPriorityShift | frontID
	leavesByFront   = 5<<vlanPriorityShift | frontID

	trunkRow = 3
)

// A trunkScene is a scene whose front and back stand for two VLANs of one card. The programs know a VLAN only from their maps,
// so the kernel needs no 802.1Q.
type trunkScene struct {
	*rig
	trunk int
	vlans vlanMaps
}

func newTrunkScene(t *testing.T) *trunkScene {
	t.Helper()
	return addTrunk(t, newScene(t))
}

func addTrunk(t *testing.T, r *rig) *trunkScene {
	t.Helper()

	trunkMAC := net.HardwareAddr{2, 0, 0, 0, 1, 1}
	s := &trunkScene{rig: r}
	s.trunk = rigLink(t, "trunk", trunkMAC)
	s.describe(trunkRow, s.trunk, trunkMAC)
	s.flagDevice(t, 1, 0)
	s.flagDevice(t, 2, 0)
	s.flagDevice(t, trunkRow, deviceTX|deviceTakes)

	s.vlans = vlanMaps{
		entrances: entranceRows{},
		exits: map[uint32]uint64{
			uint32(s.front): exitWord(trunkRow, pins.VLAN{ID: frontID, Priority: 5}),
			uint32(s.back):  exitWord(trunkRow, pins.VLAN{ID: backID}),
		},
	}
	s.vlans.entrances.add(s.trunk, frontID, s.front)
	s.vlans.entrances.add(s.trunk, backID, s.back)

	must.NoError(t, s.vlans.replace(&s.objects.directorMaps, vlanMaps{}))
	return s
}

func withTag(tci uint16, frame []byte) []byte {
	return slices.Insert(slices.Clone(frame), 12, binary.BigEndian.AppendUint16([]byte{0x81, 0}, tci)...)
}

func withoutTag(frame []byte) []byte { return slices.Delete(slices.Clone(frame), 12, 16) }

// onTrunk runs the trunk's program on a frame.
func (s *trunkScene) onTrunk(t *testing.T, frame []byte) (verdict uint32, out []byte) {
	t.Helper()

	run := ebpf.RunOptions{
		Data:    frame,
		DataOut: make([]byte, len(frame)+1024),
		Context: xdpContext{DataEnd: uint32(len(frame)), IngressIfindex: uint32(s.trunk)},
	}
	verdict, err := s.objects.DroverXdpVlan.Run(&run)
	must.NoError(t, err)
	return verdict, run.DataOut
}

// onVLAN runs the TC program of a VLAN's interface on a frame that the kernel has untagged.
func (s *trunkScene) onVLAN(t *testing.T, index int, frame []byte) (verdict uint32, out []byte) {
	t.Helper()

	run := ebpf.RunOptions{
		Data:    frame,
		DataOut: make([]byte, len(frame)+1024),
		Context: skbContext{IngressIfindex: uint32(index), Ifindex: uint32(index)},
	}
	verdict, err := s.borrowed.programsAtTC(t).TakeFromXdp.Run(&run)
	must.NoError(t, err)
	return asXDP[int32(verdict)], run.DataOut
}

func (s *trunkScene) wantOnTrunk(t *testing.T, what string, in []byte, verdict uint32, out []byte) {
	t.Helper()

	gotVerdict, got := s.onTrunk(t, in)
	if gotVerdict != verdict {
		t.Fatalf("%s: verdict %d, want %d (outcomes %v)", what, gotVerdict, verdict, s.outcomes())
	}
	sameBytes(t, what, out, got)
}

// denyOn denies the client on one interface.
func (s *trunkScene) denyOn(t *testing.T, name string) {
	t.Helper()

	var rules []lvs.AccessRule
	for _, f := range families {
		rules = append(rules, lvs.AccessRule{Deny: true, Source: netip.PrefixFrom(f.client, f.client.BitLen()), Interface: name})
	}
	must.NoError(t, s.table.setAccessRules(rules))
}

// TestBetweenVLANs sends a connection's first packet, and then two more: the last one finds its lane open.
func TestBetweenVLANs(t *testing.T) {
	s := newTrunkScene(t)
	s.each(t, func(t *testing.T, f family, p lvs.Protocol) {
		for forwarding, port := range forwardings {
			in := f.request(p, port)
			for _, in.flags = range []string{"S", "A", "A"} {
				want := withTag(backID, f.toServer(in, forwarding).frame(t))
				s.wantOnTrunk(t, "to the server", withTag(arrivesByFront, in.frame(t)), xdpTX, want)
			}
		}

		reply := f.reply(p)
		for _, reply.flags = range []string{"SA", "A", "A"} {
			want := withTag(leavesByFront, f.toClient(reply).frame(t))
			s.wantOnTrunk(t, "to the client", withTag(backID, reply.frame(t)), xdpTX, want)
		}
	})
}

// TestAnswerOnVLAN: an answer is the one that an untagged request gets, in the request's VLAN.
func TestAnswerOnVLAN(t *testing.T) {
	s := newTrunkScene(t)
	s.each(t, func(t *testing.T, f family, p lvs.Protocol) {
		in := f.request(p, emptyPort).frame(t)

		s.flagDevice(t, 1, deviceTakes)
		_, answer := s.receive(s.front, in)
		s.flagDevice(t, 1, 0)

		s.wantOnTrunk(t, "the answer", withTag(arrivesByFront, in), xdpTX, withTag(leavesByFront, answer))
	})
}

func TestTrunkPasses(t *testing.T) {
	s := newTrunkScene(t)
	f := families[0]
	request := f.request(lvs.TCP, routePort)
	forBack := request
	forBack.destination = backMAC

	for _, row := range []struct {
		name    string
		frame   []byte
		outcome map[string]uint64
	}{
		{"untagged", request.frame(t), map[string]uint64{}},
		{"a priority tag", withTag(3<<vlanPriorityShift, request.frame(t)), map[string]uint64{}},
		{"another VLAN", withTag(30, request.frame(t)), map[string]uint64{}},
		{"802.1ad", changed(withTag(frontID, request.frame(t)), 12, 0x88, 0xa8), map[string]uint64{}},
		{"a VLAN in the VLAN", withTag(frontID, withTag(backID, request.frame(t))), map[string]uint64{"pass other": 1}},
		{"the host's", withTag(arrivesByFront, f.request(lvs.TCP, sshPort).frame(t)), map[string]uint64{"pass not_ours": 1}},
		{"another VLAN's MAC", withTag(arrivesByFront, forBack.frame(t)), map[string]uint64{"pass other_host": 1}},
	} {
		s.counted(row.outcome, func() { s.wantOnTrunk(t, row.name, row.frame, xdpPass, row.frame) })
	}
}

// TestLaneOfAnotherVLAN: a lane that one VLAN has opened does not take its MAC on another.
func TestLaneOfAnotherVLAN(t *testing.T) {
	s := newTrunkScene(t)
	in := families[0].request(lvs.UDP, routePort).frame(t)
	for range 3 {
		s.onTrunk(t, withTag(frontID, in))
	}

	s.wantOnTrunk(t, "on the other VLAN", withTag(backID, in), xdpPass, withTag(backID, in))
}

// TestRulesOfVLAN: one flow is allowed on one VLAN and denied on another, although both have one port and one MAC.
func TestRulesOfVLAN(t *testing.T) {
	s := newTrunkScene(t)
	must.NoError(t, s.objects.IngressMacs.Put(uint32(s.back), macWord(frontMAC)))
	s.denyOn(t, backName)

	s.each(t, func(t *testing.T, f family, p lvs.Protocol) {
		in := f.request(p, routePort)
		for _, in.flags = range []string{"S", "A", "A"} {
			for id, want := range map[uint16]uint32{frontID: xdpTX, backID: xdpDrop} {
				if verdict, _ := s.onTrunk(t, withTag(id, in.frame(t))); verdict != want {
					t.Errorf("flags %s on VLAN %d: verdict %d, want %d (outcomes %v)", in.flags, id, verdict, want, s.outcomes())
				}
			}
		}
	})
}

// TestReceiptOfVLAN: a receipt spares a frame the path at its own VLAN, and at no other.
func TestReceiptOfVLAN(t *testing.T) {
	s := newTrunkScene(t)
	ssh := families[0].request(lvs.TCP, sshPort).frame(t)
	s.onTrunk(t, withTag(frontID, ssh))

	s.counted(map[string]uint64{}, func() { s.onVLAN(t, s.front, ssh) })
	s.counted(map[string]uint64{"pass not_ours": 1}, func() { s.onVLAN(t, s.back, ssh) })
}

// TestStrippedTag: if the card strips a tag after all, TC balances the frame.
func TestStrippedTag(t *testing.T) {
	s := newTrunkScene(t)
	f := families[0]
	in := f.request(lvs.TCP, masqPort)
	s.wantOnTrunk(t, "at XDP", in.frame(t), xdpPass, in.frame(t))

	verdict, out := s.onVLAN(t, s.front, in.frame(t))
	if verdict != xdpRedirect {
		t.Errorf("verdict %d at TC, want a redirect", verdict)
	}
	sameBytes(t, "at TC", f.toServer(in, lvs.Masquerade).frame(t), out)
}

func TestWaysOutOfTrunk(t *testing.T) {
	s := newTrunkScene(t)
	f := families[0]
	in := f.request(lvs.UDP, routePort)
	out := f.toServer(in, lvs.DirectRoute).frame(t)
	frame := withTag(arrivesByFront, in.frame(t))

	s.flagDevice(t, trunkRow, deviceTakes)
	s.wantOnTrunk(t, "without XDP_TX", frame, xdpRedirect, withTag(backID, out))

	const otherRow = 4
	s.describe(otherRow, rigLink(t, "other", backMAC), backMAC)
	s.flagDevice(t, trunkRow, deviceTX)
	must.NoError(t, s.objects.VlanExits.Put(uint32(s.back), exitWord(otherRow, pins.VLAN{ID: backID})))
	s.wantOnTrunk(t, "by another trunk", frame, xdpRedirect, withTag(backID, out))

	s.flagDevice(t, otherRow, 0)
	verdict, handed := s.onTrunk(t, frame)
	if tci := binary.BigEndian.Uint16(handed[14:]); verdict != xdpPass || tci != arrivesByFront {
		t.Fatalf("a trunk that can't send: verdict %d and tag %#x, want it passed with its own tag", verdict, tci)
	}
	_, sent := s.onVLAN(t, s.front, withoutTag(handed))
	sameBytes(t, "by TC", out, sent)

	// No frame from outside may have the mark that TC has just trusted.
	for _, forged := range [][]byte{handed, withoutTag(handed), withTag(30, withoutTag(handed))} {
		s.counted(map[string]uint64{"drop forged": 1}, func() { s.onTrunk(t, forged) })
	}

	must.NoError(t, s.objects.VlanExits.Put(uint32(s.back), uint64(0)))
	s.flagDevice(t, 2, deviceTakes)
	s.turn(1)
	s.wantOnTrunk(t, "by a card without VLANs", frame, xdpRedirect, out)
}

// TestCardBesideTrunk: a frame on another card does not get the VLAN of the frame before it.
func TestCardBesideTrunk(t *testing.T) {
	s := newTrunkScene(t)
	s.denyOn(t, backName)
	f := families[0]
	s.onTrunk(t, withTag(backID, f.reply(lvs.UDP).frame(t)))

	s.counted(map[string]uint64{"forward route": 1}, func() { s.receive(s.front, f.request(lvs.UDP, routePort).frame(t)) })
}

func TestVLANsRemoved(t *testing.T) {
	s := newTrunkScene(t)
	m := &s.objects.directorMaps
	must.NoError(t, vlanMaps{}.replace(m, s.vlans))

	if left := must.Get(readVLANs(m)); !left.equal(vlanMaps{}) {
		t.Errorf("the maps still have %v", left)
	}
	if s.table.control.at(0).Uses&usesTrunks != 0 {
		t.Error("the path still asks for VLANs")
	}
}

// TestSynProxyOnVLAN: the MSS fits the VLAN, whose MTU may be lower than its trunk's.
func TestSynProxyOnVLAN(t *testing.T) {
	s := addTrunk(t, newRig(t, spliceConnections))
	must.NoError(t, netlink.LinkSetMTU(links.Device(t, frontName), 1400))

	f := families[0]
	service := lvs.Service{ServiceKey: f.service(lvs.TCP, masqPort), Scheduler: "rr", Flags: lvs.SynProxy}
	must.NoError(t, s.table.AddService(service))
	must.NoError(t, s.table.AddDestination(service.ServiceKey, f.destination(serverPort, lvs.Masquerade, 1)))

	verdict, out := s.onTrunk(t, withTag(arrivesByFront, fullSYN.in(t, f.request(lvs.TCP, masqPort))))
	answer, _ := readSegment(t, withoutTag(out))

	got := answer.option(layers.TCPOptionKindMSS)
	if verdict != xdpTX || answer.flags != "SA" || !slices.Equal(got, mss(1360).OptionData) {
		t.Errorf("verdict %d with %v, want XDP_TX with a SYN-ACK and MSS 1360", verdict, answer)
	}
}
