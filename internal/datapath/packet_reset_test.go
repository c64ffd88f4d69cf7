package datapath

import (
	"encoding/binary"
	"net/netip"
	"testing"

	"github.com/gopacket/gopacket"
	"github.com/gopacket/gopacket/layers"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// resetOf makes the RST that answers a packet, as its sender must get it.
func resetOf(t *testing.T, s ipPacket) []byte {
	t.Helper()

	in := s.transport(t)
	tcp := &layers.TCP{SrcPort: layers.TCPPort(s.to.Port()), DstPort: layers.TCPPort(s.from.Port()), RST: true}
	sequence := binary.BigEndian.Uint32(in[4:])
	acknowledged := binary.BigEndian.Uint32(in[8:])
	switch flags := in[13]; {
	case flags&0x10 != 0:
		tcp.Seq = acknowledged

	default:
		tcp.ACK = true
		tcp.Ack = sequence + uint32(len(s.payload))
		for _, bit := range []byte{0x01, 0x02} { // FIN and SYN take a number each
			if flags&bit != 0 {
				tcp.Ack++
			}
		}
	}

	var ip gopacket.SerializableLayer
	if s.from.Addr().Is4() {
		v4 := &layers.IPv4{
			Version: 4, TTL: 64, Flags: layers.IPv4DontFragment, Protocol: layers.IPProtocolTCP,
			SrcIP: s.to.Addr().AsSlice(), DstIP: s.from.Addr().AsSlice(),
		}
		must.NoError(t, tcp.SetNetworkLayerForChecksum(v4))
		ip = v4
	} else {
		v6 := &layers.IPv6{
			Version: 6, HopLimit: 64, NextHeader: layers.IPProtocolTCP,
			SrcIP: s.to.Addr().AsSlice(), DstIP: s.from.Addr().AsSlice(),
		}
		must.NoError(t, tcp.SetNetworkLayerForChecksum(v6))
		ip = v6
	}

	return append(ethernet(s.destination, s.source, s.from.Addr()), serialized(t, ip, tcp)...)
}

// TestReset: the next packet of a connection that is to be ended comes back as RST, from the client and, with
// NAT, from the server; the client's own RST goes on to the server, and the connection is over.
func TestReset(t *testing.T) {
	for _, fam := range families {
		for forwarding, port := range forwardings {
			t.Run(fam.name+" "+forwarding.String(), func(t *testing.T) {
				r := newScene(t)
				key := fam.service(lvs.TCP, port)

				server := fam.destination(port, forwarding, 1).Addr
				if forwarding == lvs.Masquerade {
					server = fam.destination(serverPort, forwarding, 1).Addr
				}

				syn := fam.request(lvs.TCP, port)
				established := syn
				established.flags = "A"
				r.receive(r.front, syn.frame(t))
				r.receive(r.front, established.frame(t))

				ended, err := r.table.Reset(key, server)
				must.NoError(t, err)
				if len(ended) != 1 {
					t.Fatalf("reset %v, want one connection", ended)
				}

				for _, flags := range []string{"A", "FA", "F"} {
					packet := syn
					packet.flags = flags
					r.wants("the client's "+flags, r.front, packet.frame(t), xdpRedirect, resetOf(t, packet))
				}

				r.wants("a first fragment", r.front, established.fragments(t, 40)[0], xdpRedirect, resetOf(t, established))
				if forwarding == lvs.Masquerade {
					reply := fam.reply(lvs.TCP)
					r.wants("the server's", r.back, reply.frame(t), xdpRedirect, resetOf(t, reply))
				}

				own := syn
				own.flags = "R"
				r.wants("the client's own RST", r.front, own.frame(t), xdpRedirect, fam.toServer(own, forwarding).frame(t))
				if going, err := r.table.CountOpen(key, server); err != nil || going != 0 {
					t.Errorf("%v go on, %v: want none", going, err)
				}
			})
		}
	}
}

// TestResetHalfOpen: a SYN that comes again is answered, and nothing is left.
func TestResetHalfOpen(t *testing.T) {
	r := newScene(t)
	fam := families[0]
	syn := fam.request(lvs.TCP, routePort)
	r.receive(r.front, syn.frame(t))

	_, err := r.table.Reset(fam.service(lvs.TCP, routePort), fam.destination(routePort, lvs.DirectRoute, 1).Addr)
	must.NoError(t, err)
	r.wants("the SYN again", r.front, syn.frame(t), xdpRedirect, resetOf(t, syn))
	if all, err := r.table.Connections(); err != nil || len(all) != 0 {
		t.Errorf("connections %v, %v: want none", all, err)
	}
}

// TestResetSparesTheNextConnection: a client that has died leaves its marked entry behind, and uses the port again later.
func TestResetSparesTheNextConnection(t *testing.T) {
	r := newScene(t)
	for _, fam := range families {
		syn := fam.request(lvs.TCP, routePort)
		ack := syn
		ack.flags = "A"

		r.receive(r.front, syn.frame(t))
		r.receive(r.front, ack.frame(t))
		must.Get(r.table.Reset(fam.service(lvs.TCP, routePort), fam.destination(routePort, lvs.DirectRoute, 1).Addr))

		// This host is a real server too, and the MASTER has scheduled the new connection to it.
		must.NoError(t, r.table.SetStandby(fam.vip, true))
		r.passes("the SYN on standby", r.front, syn.frame(t))
		r.passes("the ACK on standby", r.front, ack.frame(t))

		must.NoError(t, r.table.SetStandby(fam.vip, false))
		r.wants("the old connection's ACK", r.front, ack.frame(t), xdpRedirect, resetOf(t, ack))
		r.wants("the SYN", r.front, syn.frame(t), xdpRedirect, fam.toServer(syn, lvs.DirectRoute).frame(t))
		r.wants("the ACK", r.front, ack.frame(t), xdpRedirect, fam.toServer(ack, lvs.DirectRoute).frame(t))

		must.Get(r.table.Reset(fam.service(lvs.TCP, routePort), fam.destination(routePort, lvs.DirectRoute, 1).Addr))
		r.wants("a SYN right after the mark", r.front, syn.frame(t), xdpRedirect, fam.toServer(syn, lvs.DirectRoute).frame(t))
	}
}

// TestResetUDP: a datagram of a connection that is to be ended is scheduled anew.
func TestResetUDP(t *testing.T) {
	r := newScene(t)
	fam := families[0]
	key := fam.service(lvs.UDP, routePort)
	server := fam.destination(routePort, lvs.DirectRoute, 1)
	datagram := fam.request(lvs.UDP, routePort)
	r.receive(r.front, datagram.frame(t))

	other := server
	other.Addr = realServer(7, lvs.IPv4)
	_, err := r.table.Reset(key, server.Addr)
	must.NoError(t, err)
	server.Weight = 0
	must.NoError(t, r.table.EditDestination(key, server))
	other.Addr = netip.AddrPortFrom(other.Addr.Addr(), routePort)
	must.NoError(t, r.table.AddDestination(key, other))

	mac := serverMAC(other.Addr.Addr().As4()[3])
	r.wants("the next datagram", r.front, datagram.frame(t), xdpRedirect, datagram.sent(backMAC, mac).frame(t))
}

// TestGoingOn checks which states count as an open connection.
func TestGoingOn(t *testing.T) {
	for _, test := range []struct {
		name       string
		forwarding lvs.Forwarding
		flags      []string
		want       int
	}{
		{"half-open", lvs.DirectRoute, []string{"S"}, 1},
		{"established", lvs.DirectRoute, []string{"S", "A"}, 1},
		{"closed by the client, whose packets alone are seen", lvs.DirectRoute, []string{"S", "A", "FA"}, 0},
		{"closed by the client, NAT", lvs.Masquerade, []string{"S", "A", "FA"}, 1},
		{"reset", lvs.DirectRoute, []string{"S", "A", "R"}, 0},
	} {
		t.Run(test.name, func(t *testing.T) {
			r := newScene(t)
			fam := families[0]
			port := forwardings[test.forwarding]
			for _, flags := range test.flags {
				packet := fam.request(lvs.TCP, port)
				packet.flags = flags
				r.receive(r.front, packet.frame(t))
			}

			server := fam.destination(port, test.forwarding, 1).Addr
			if test.forwarding == lvs.Masquerade {
				server = fam.destination(serverPort, test.forwarding, 1).Addr
			}

			going, err := r.table.CountOpen(fam.service(lvs.TCP, port), server)
			if err != nil || going != test.want {
				t.Errorf("%v go on, %v: want %d", going, err, test.want)
			}
		})
	}
}
