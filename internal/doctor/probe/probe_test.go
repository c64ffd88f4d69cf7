package probe

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/gopacket/gopacket"
	"github.com/gopacket/gopacket/layers"
	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
)

var addr = netip.MustParseAddr

const port, seq = 40000, 77

func layersOf(f frame) string {
	var names []string
	for _, l := range gopacket.NewPacket(f.data, layers.EthernetType(f.etherType), gopacket.Default).Layers() {
		names = append(names, l.LayerType().String())
	}
	return fmt.Sprint(names)
}

func TestFrames(t *testing.T) {
	syn := func(t Tunnel) frame {
		return SYN{From: addr("192.0.2.1"), To: netip.MustParseAddrPort("192.0.2.100:80"), Tunnel: t}.frame(&layers.TCP{SrcPort: port, SYN: true})
	}
	from, to := addr("2001:db8::1"), addr("2001:db8::11")
	want := []string{"[IPv4 TCP]", "[IPv6 IPv4 TCP]", "[IPv6 GRE IPv4 TCP]", "[IPv6 UDP Payload]", "[IPv4 ICMPv4 Payload]", "[ARP]", "[IPv6 ICMPv6 ICMPv6NeighborSolicitation]"}

	got := []string{
		layersOf(syn(Tunnel{})), layersOf(syn(Tunnel{From: from, To: to})), layersOf(syn(Tunnel{From: from, To: to, Type: lvs.GRE})),
		layersOf(syn(Tunnel{From: from, To: to, Type: lvs.GUE, Port: 6080})),
		layersOf(SYN{From: Stranger, To: netip.AddrPortFrom(addr("192.0.2.11"), 0), Ping: true}.frame(&layers.TCP{})),
		layersOf(Query{Sender: Stranger, Target: addr("192.0.2.11")}.frame()), layersOf(Query{Sender: from, Target: to}.frame()),
	}

	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// TestAnswers sends packets through the socket's filter and match, whole and cut short.
func TestAnswers(t *testing.T) {
	for _, family := range [][3]string{{"192.0.2.1", "192.0.2.100", "192.0.2.11"}, {"2001:db8::1", "2001:db8::100", "2001:db8::11"}} {
		us := addr(family[0])
		vip := addr(family[1])
		server := addr(family[2])
		sent := SYN{From: us, To: netip.AddrPortFrom(vip, 80), Tunnel: Tunnel{From: us, To: server}}

		reply := func(from netip.Addr, to uint16, tcp layers.TCP) []byte {
			tcp.SrcPort = 80
			tcp.ACK = true
			return SYN{From: from, To: netip.AddrPortFrom(us, to)}.frame(&tcp).data
		}

		rejection := func(n uint32) []byte {
			protocol := layers.IPProtocolICMPv4
			header := []byte{3, 2, 7: 0}
			if us.Is6() {
				protocol = layers.IPProtocolICMPv6
				header = []byte{4, 1, 7: 0}
			}

			quoted := sent.frame(&layers.TCP{SrcPort: port, Seq: n, SYN: true}).data
			return serialize(ipHeader(server, us, protocol), gopacket.Payload(slices.Concat(header, quoted)))
		}

		vm, err := bpf.NewVM(filter(etherTypeOf(us), port))
		if err != nil {
			t.Fatal(err)
		}

		outcome := func(data []byte) (o Outcome) {
			kept, _ := vm.Run(data)
			if p, ok := parseIP(data); ok && kept > 0 {
				_, o = (&Session{port: port}).match(p, map[uint32]SYN{seq: sent})
			}
			return o
		}

		for _, row := range []struct {
			name string
			data []byte
			want Outcome
		}{
			{"SYN-ACK", reply(vip, port, layers.TCP{Ack: seq + 1, SYN: true}), Accepted},
			{"reset", reply(vip, port, layers.TCP{Ack: seq + 1, RST: true}), Refused},
			{"another number", reply(vip, port, layers.TCP{Ack: seq, SYN: true}), NotSent},
			{"another sender", reply(server, port, layers.TCP{Ack: seq + 1, SYN: true}), NotSent},
			{"another port", reply(vip, port+1, layers.TCP{Ack: seq + 1, SYN: true}), NotSent},
			{"no tunnel end", rejection(seq), NoTunnel},
			{"an error about another packet", rejection(seq + 1), NotSent},
		} {
			if got := outcome(row.data); got != row.want {
				t.Errorf("%s to %v: outcome %d, want %d", row.name, us, got, row.want)
			}

			for n := range row.data {
				if got := outcome(row.data[:n]); got != NotSent && got != row.want {
					t.Errorf("%s to %v, cut at %d: outcome %d", row.name, us, n, got)
				}
				parseAdvert(frame{etherType: unix.ETH_P_ARP, data: row.data[:n]})
			}
		}
	}
}

func TestEchoesThatReturn(t *testing.T) {
	for _, family := range [][2]string{{"192.0.2.1", "192.0.2.100"}, {"2001:db8::1", "2001:db8::100"}} {
		us, vip := addr(family[0]), addr(family[1])
		sent := SYN{From: us, To: netip.AddrPortFrom(vip, 0), Ping: true, Returns: true}
		control, plain := sent, sent
		control.To = netip.AddrPortFrom(us, 0)
		plain.Returns = false

		p, _ := parseIP(sent.frame(&layers.TCP{SrcPort: port, Seq: seq}).data)
		for open, want := range map[SYN]Outcome{sent: Accepted, control: NotSent, plain: NotSent} {
			if _, got := (&Session{port: port}).match(p, map[uint32]SYN{seq: open}); got != want {
				t.Errorf("%+v: outcome %d, want %d", open, got, want)
			}
		}
	}
}

// TestAReplyIsNoReturn: another machine that has the VIP replies to the echo request that should have come back.
func TestAReplyIsNoReturn(t *testing.T) {
	for _, reply := range []ipPacket{
		{from: addr("192.0.2.100"), to: addr("192.0.2.1"), protocol: unix.IPPROTO_ICMP, payload: []byte{layers.ICMPv4TypeEchoReply, 11: seq}},
		{from: addr("2001:db8::100"), to: addr("2001:db8::1"), protocol: unix.IPPROTO_ICMPV6, payload: []byte{layers.ICMPv6TypeEchoReply, 11: seq}},
	} {
		for returns, want := range map[bool]Outcome{false: Accepted, true: Diverted} {
			sent := SYN{From: reply.to, To: netip.AddrPortFrom(reply.from, 0), Ping: true, Returns: returns}
			if _, got := (&Session{port: port}).match(reply, map[uint32]SYN{seq: sent}); got != want {
				t.Errorf("%v, with Returns %v: outcome %d, want %d", reply.from, returns, got, want)
			}
		}
	}
}
