package datapath

import (
	"bytes"
	"encoding/binary"
	"slices"
	"testing"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

// TestDetour: only the GSO packets that must be cut up go through lo, and the packets that would overtake them.
func TestDetour(t *testing.T) {
	const size = 1000
	r := newTunnelScene(t)
	front, back := r.plugIn(t)

	onOneCPU(t)
	pools := map[string]tunnelPool{}
	for _, p := range tunnelPools() {
		pools[p.name] = p
	}

	for _, row := range []struct {
		name, tunnel   string
		protocol       lvs.Protocol
		pause          uint32 // ms
		segments, byLo int
	}{
		{"no checksum", "gue-nocsum", lvs.TCP, 0, 3, 0},
		{"too long", "ipip", lvs.TCP, 0, 66, 66},
		{"a checksum", "gre-csum", lvs.TCP, 1000, 3, 3},
		{"a single packet behind it", "gre-csum", lvs.TCP, 25, 1, 1},
		{"a single packet later", "gre-csum", lvs.TCP, 1000, 1, 0},
		{"UDP in GUE", "gue-nocsum", lvs.UDP, 0, 3, 3},
	} {
		r.turn(row.pause)
		p := pools[row.tunnel+" IPv4 in IPv4"]
		before := links.Device(t, "lo").Attrs().Statistics.TxPackets
		r.wantsSegments(t, front, back, r.established(p.inner.request(row.protocol, p.port), row.segments*size), size)
		if n := links.Device(t, "lo").Attrs().Statistics.TxPackets - before; int(n) != row.byLo {
			t.Errorf("%s: %d packets went through lo, want %d", row.name, n, row.byLo)
		}
	}
}

// TestJumboHeaderInTunnels: the segments of BIG TCP leave without its hop-by-hop header (RFC 2675).
func TestJumboHeaderInTunnels(t *testing.T) {
	const size, payload = 1300, 66_000
	r := newTunnelScene(t)
	front, back := r.plugIn(t)
	r.eachTunnel(t, func(t *testing.T, p tunnelPool) {
		if p.inner.vip.Is4() {
			return
		}

		in := r.established(p.inner.request(lvs.TCP, p.port), payload)
		want := r.inTunnel(t, in, size)
		o, frame := in.offloaded(t, size)
		at := int(o.ChecksumStart)
		header := binary.BigEndian.AppendUint32([]byte{unix.IPPROTO_TCP, 0, 0xc2, 4}, uint32(len(frame)-at+8))

		frame[ethernetHeader+6] = unix.IPPROTO_HOPOPTS
		o.ChecksumStart += uint16(len(header))
		front.send(t, o, slices.Insert(frame, at, header...))
		back.wantsInTunnel(t, want)
	})
}

// TestTunnelInTunnel: the client is a VXLAN device on this machine, so its datagrams have a tunnel's offloads already.
// Single ones arrive with all checksums. GSO can't repeat two tunnels' headers, and such a packet is a counted drop.
func TestTunnelInTunnel(t *testing.T) {
	r := newTunnelScene(t)
	_, back := r.plugIn(t)
	f := families[0]
	peer := links.Device(t, frontName+"_peer").Attrs().Index
	permanent(t, peer, f.vip.String(), frontMAC)
	must.NoError(t, writeSettings(map[string]string{"net/ipv6/conf/default/disable_ipv6": "1"})) // keeps new devices quiet

	pools := tunnelPools()
	p := pools[slices.IndexFunc(pools, func(p tunnelPool) bool { return p.name == "gre-csum IPv4 in IPv6" })]
	device := &netlink.Vxlan{
		LinkAttrs: netlink.LinkAttrs{Name: "vxlan"}, VxlanId: 1, VtepDevIndex: peer,
		Group: f.vip.AsSlice(), Port: int(p.port),
	}

	must.NoError(t, netlink.LinkAdd(device))
	must.NoError(t, netlink.LinkSetUp(device))
	client := newCable(t, device.Name)
	in := f.request(lvs.TCP, sshPort)

	o, frame := in.offloaded(t, len(in.payload))
	client.send(t, o, frame)
	if got := maskTunnel(t, back.next(t)); !bytes.HasSuffix(got, in.frame(t)) {
		t.Errorf("got\n%x\nwant it to end with\n%x", got, in.frame(t))
	}

	o, frame = in.offloaded(t, len(in.payload)/2)
	client.send(t, o, frame)
	must.Eventually(t, "the GSO packet is counted", func() bool { return r.outcomes()["drop resize"] == 1 })
}
