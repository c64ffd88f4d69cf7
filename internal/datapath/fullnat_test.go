package datapath

import (
	"errors"
	"fmt"
	"net/netip"
	"testing"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/datapath/nexthop"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

// TestFullNAT: the server sees a local address, and the client sees the VIP, from the first packet to the last.
func TestFullNAT(t *testing.T) {
	r := newFullNATScene(t)
	r.eachFullNAT(t, func(t *testing.T, f fullNATFlow) {
		if got := f.reply.to.Addr(); got != f.back.host(localHost) {
			t.Errorf("local address %v, want %v", got, f.back.host(localHost))
		}

		r.counted(map[string]uint64{"forward fullnat_in": 5, "forward fullnat_out": 5}, func() {
			for _, step := range []struct {
				flags   string
				payload int
			}{{"SA", 0}, {"A", 1}, {"A", 1240 - 19}, {"A", 1400}, {"FA", 64}} {
				in, out := f.request, f.reply
				in.flags = step.flags
				in.payload = pattern(step.payload)
				out.flags = step.flags
				out.payload = pattern(step.payload)
				r.wantsAtClient(t, fmt.Sprint("reply ", step), f, out)
				r.wantsAtServer(t, fmt.Sprint("request ", step), f, in)
			}
		})

		c := r.connectionFrom(f.request)
		if c.Forwarding != lvs.FullNAT || c.Protocol == lvs.TCP && c.State != lvs.StateTimeWait {
			t.Errorf("%v in state %v, want FULLNAT and, for TCP, TIME_WAIT", c.Forwarding, c.State)
		}

		for what, other := range map[string]ipPacket{
			"another port":    f.reply.dnat(netip.AddrPortFrom(f.reply.to.Addr(), 50000)),
			"another address": f.reply.dnat(netip.AddrPortFrom(f.back.director(), f.reply.to.Port())),
			"another server":  f.reply.snat(netip.AddrPortFrom(f.back.host(3), serverPort)),
		} {
			r.passes(what, r.back, other.frame(t))
		}

		r.expireAll()
		r.passes("after its end", r.back, f.reply.frame(t))
		if wrong := r.auditEmpty(); wrong != nil {
			t.Error(wrong)
		}
	})
}

// TestFullNATOnClientsNetwork: a server may be behind the clients' router. Both directions then use one interface.
func TestFullNATOnClientsNetwork(t *testing.T) {
	r := newRig(t, 4096)
	for _, p := range fullNATPools[:2] {
		server := p.server()
		server.Addr = netip.AddrPortFrom(p.front.client.Next(), serverPort)
		r.addFullNAT(p.service(lvs.TCP), server)

		f := r.openFullNAT(p, lvs.TCP, clientPort)
		f.reply.from = server.Addr
		f.reply.source = routerMAC
		f.reply.destination = frontMAC

		want := f.toServer(f.request)
		want.source = frontMAC
		want.destination = routerMAC
		r.wants("request", r.front, f.request.frame(t), xdpRedirect, want.frame(t))
		r.wants("reply", r.front, f.reply.frame(t), xdpRedirect, f.toClient(f.reply).frame(t))
	}
}

func TestFullNATFragments(t *testing.T) {
	r := newFullNATScene(t)
	r.eachFullNAT(t, func(t *testing.T, f fullNATFlow) {
		f.request.payload = pattern(300)
		f.reply.payload = pattern(300)
		r.counted(map[string]uint64{"forward fullnat_in": 1, "forward fullnat_out": 1, "forward fragment": 4}, func() {
			r.eachFragment(t, "request", r.front, f.request, f.toServer(f.request))
			r.eachFragment(t, "reply", r.back, f.reply, f.toClient(f.reply))
		})
	})
}

// TestFullNATWithoutChecksum: UDP without a checksum stays so in IPv4. IPv6 requires one, and a fragment can't get it.
func TestFullNATWithoutChecksum(t *testing.T) {
	r := newFullNATScene(t)
	for _, p := range []fullNATPool{fullNATPools[0], nat64Pool} {
		f := r.openFullNAT(p, lvs.UDP, clientPort)
		f.reply.noChecksum = true

		for _, size := range []int{0, 301, 1400} {
			f.reply.payload = pattern(size)
			want := f.toClient(f.reply)
			want.noChecksum = !p.is64()
			r.wants(fmt.Sprint(p.name, size), r.back, f.reply.frame(t), xdpRedirect, want.frame(t))
		}

		if p.is64() {
			r.counted(map[string]uint64{"drop nat64": 1}, func() { r.drops("fragment", r.back, f.reply.fragments(t, cuts...)[0]) })
		}
	}
}

// TestFullNATAnswers: each side hears of a spent TTL or a packet that is too large from the address that it sent to.
// With NAT64 the MTU allows for the other family's headers.
func TestFullNATAnswers(t *testing.T) {
	r := newFullNATScene(t)
	must.NoError(t, netlink.LinkSetMTU(links.Device(t, frontName), 1400))
	must.NoError(t, netlink.LinkSetMTU(links.Device(t, backName), 1300))

	r.eachFullNAT(t, func(t *testing.T, f fullNATFlow) {
		answers := func(what string, port int, side family, in ipPacket, kind icmpError, mtu int) {
			kind.mtu = uint16(mtu)
			want := side.answer(t, in, kind)
			want.from = in.to.Addr()
			r.wants(what, port, in.frame(t), xdpRedirect, want.frame(t))
		}

		in, out := f.request, f.reply
		in.hops = 1
		out.hops = 1
		answers("request without hops", r.front, f.front, in, f.front.exceeded, 0)
		answers("reply without hops", r.back, f.back, out, f.back.exceeded, 0)

		in, out = f.request, f.reply
		inMTU, outMTU := 1300+f.growth(), 1400-f.growth()
		in.payload = pattern(inMTU - in.headerBytes())
		out.payload = pattern(outMTU - out.headerBytes())
		r.wantsAtServer(t, "largest request", f, in)
		r.wantsAtClient(t, "largest reply", f, out)
		in.payload = append(in.payload, 0)
		out.payload = append(out.payload, 0)
		if f.is64() && in.protocol == lvs.UDP {
			outMTU -= 8 // the server's fragments get a fragment header
		}

		answers("large request", r.front, f.front, in, f.front.tooBig, inMTU)
		answers("large reply", r.back, f.back, out, f.back.tooBig, outMTU)
	})
}

// TestFullNATOffloads: GSO packets with unfinished checksums reach the wire as the right segments.
func TestFullNATOffloads(t *testing.T) {
	r := newFullNATScene(t)
	front, back := r.plugIn(t)
	r.eachFullNAT(t, func(t *testing.T, f fullNATFlow) {
		onOneCPU(t)
		size := 1500 - f.request.headerBytes()
		payloads := []int{1, size, 5*size + 7, 0xffff - f.request.headerBytes()}
		if f.request.protocol == lvs.TCP {
			payloads = append(payloads, bigTCP)
		}

		for _, payload := range payloads {
			f.request.payload = pattern(payload)
			f.reply.payload = pattern(payload)
			o, frame := f.request.offloaded(t, size)
			front.send(t, o, frame)

			for i, segment := range f.request.segments(size) {
				got := back.next(t)
				want := f.withID(f.toServer(segment), got)
				want.mayFragment = want.mayFragment && payload < size
				sameBytes(t, fmt.Sprintf("request of %d bytes, segment %d", payload, i), want.frame(t), got)
			}

			o, frame = f.reply.offloaded(t, size)
			back.send(t, o, frame)

			for i, segment := range f.reply.segments(size) {
				sameBytes(t, fmt.Sprintf("reply of %d bytes, segment %d", payload, i), f.toClient(segment).frame(t), front.next(t))
			}
		}
	})
}

// TestFullNATToLocalServer: a server on the director needs no local address, and sees the client.
func TestFullNATToLocalServer(t *testing.T) {
	r := newRig(t, 4096)
	r.table.network = new(nexthop.Resolver)
	defer r.table.network.Close()

	p := fullNATPools[0]
	server := p.server()
	server.Addr = netip.AddrPortFrom(p.back.director(), serverPort)
	r.addFullNAT(p.service(lvs.TCP), server)

	in := p.front.request(lvs.TCP, p.port)
	r.wants("SYN", r.front, in.frame(t), xdpPass, in.dnat(server.Addr).frame(t))
	if c := r.connectionFrom(in); c.Forwarding != lvs.Masquerade || c.Local.IsValid() {
		t.Errorf("%v from %v, want NAT", c.Forwarding, c.Local)
	}
}

// TestFullNATFamilies: only an IPv6 VIP may have servers of the other family.
func TestFullNATFamilies(t *testing.T) {
	r := newFullNATScene(t)
	err := r.table.AddDestination(fullNATPools[0].service(lvs.TCP).ServiceKey, fullNATPools[1].server())
	if !errors.Is(err, lvs.ErrInvalidDestination) {
		t.Errorf("an IPv6 server behind an IPv4 VIP: %v", err)
	}
}
