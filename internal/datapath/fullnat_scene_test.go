package datapath

import (
	"encoding/binary"
	"net/netip"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// A fullNATPool is a service with one FULLNAT server. Its VIP and its server each have a family.
type fullNATPool struct {
	name        string
	front, back family
	port        uint16 // of the VIP
}

var (
	nat64Pool    = fullNATPool{"NAT64", families[1], families[0], 64}
	fullNATPools = []fullNATPool{{"IPv4", families[0], families[0], 44}, {"IPv6", families[1], families[1], 66}, nat64Pool}
)

// localHost is the last byte of the pools' local addresses.
const localHost = 251

func (p fullNATPool) is64() bool { return p.front.name != p.back.name }

// growth returns how much longer a packet is on the client's side.
func (p fullNATPool) growth() int { return p.front.header - p.back.header }

func (p fullNATPool) service(protocol lvs.Protocol) lvs.Service {
	return lvs.Service{
		ServiceKey: p.front.service(protocol, p.port), Scheduler: "rr",
		Local: lvs.NewLocalAddresses(families[0].host(localHost), families[1].host(localHost)),
	}
}

func (p fullNATPool) server() lvs.Destination { return p.back.destination(serverPort, lvs.FullNAT, 1) }

func (r *rig) addFullNAT(s lvs.Service, server lvs.Destination) {
	r.t.Helper()
	must.NoError(r.t, r.table.AddService(s))
	must.NoError(r.t, r.table.AddDestination(s.ServiceKey, server))
}

func newFullNATScene(t *testing.T) *rig {
	t.Helper()

	r := newRig(t, 4096)
	for _, p := range fullNATPools {
		for _, protocol := range protocols {
			r.addFullNAT(p.service(protocol), p.server())
		}
	}

	return r
}

// A fullNATFlow is a connection to a fullNATPool.
type fullNATFlow struct {
	fullNATPool
	request, reply ipPacket // as they arrive; TCP's have ACK
}

// connectionFrom returns the connection of a packet's sender.
func (r *rig) connectionFrom(s ipPacket) lvs.Connection {
	r.t.Helper()
	c, err := r.table.connectionOf(Query{Protocol: s.protocol, From: s.from, To: s.to})
	if err != nil || c == nil {
		r.t.Fatalf("no connection from %v: %v (outcomes %v)", s.from, err, r.outcomes())
	}
	return *c
}

// flowOf describes the connection that a request has opened.
func (r *rig) flowOf(p fullNATPool, request ipPacket) fullNATFlow {
	r.t.Helper()
	f := fullNATFlow{p, request, p.back.reply(request.protocol).dnat(r.connectionFrom(request).Local)}
	f.request.flags = "A"
	f.reply.flags = "A"
	return f
}

// openFullNAT opens a connection from a port of the client.
func (r *rig) openFullNAT(p fullNATPool, protocol lvs.Protocol, port uint16) fullNATFlow {
	r.t.Helper()
	in := p.front.request(protocol, p.port).snat(netip.AddrPortFrom(p.front.client, port))
	r.receive(r.front, in.frame(r.t))
	f := r.flowOf(p, in)
	r.receive(r.front, f.request.frame(r.t))
	return f
}

// eachFullNAT runs test with an open connection, for each pool and protocol.
func (r *rig) eachFullNAT(t *testing.T, test func(t *testing.T, f fullNATFlow)) {
	t.Helper()
	for _, p := range fullNATPools {
		for _, protocol := range protocols {
			r.subtest(t, p.name+" "+protocol.String(), func(t *testing.T) { test(t, r.openFullNAT(p, protocol, clientPort)) })
		}
	}
}

// toServer returns a client's packet as the server must get it.
func (f fullNATFlow) toServer(s ipPacket) ipPacket {
	s.mayFragment = s.mayFragment || f.is64() && s.headerBytes()+len(s.payload) <= 1280
	if f.is64() {
		s.options = ipOptions{}
	}
	return s.sent(backMAC, serverMAC(2)).snat(f.reply.to).dnat(f.reply.from)
}

// toClient returns a server's packet as it must go out.
func (f fullNATFlow) toClient(s ipPacket) ipPacket {
	s.fromIPv4 = f.is64()
	if f.is64() {
		s.options = ipOptions{}
	}
	return s.sent(frontMAC, routerMAC).snat(f.request.to).dnat(f.request.from)
}

func (s ipPacket) headerBytes() int {
	n := 20 + 8
	if s.from.Addr().Is6() {
		n += 20
	}
	if s.protocol == lvs.TCP {
		n += 12
	}

	return n
}

// withID returns the packet with the IPv4 identification that frame has, if NAT64 has drawn that at random.
func (f fullNATFlow) withID(s ipPacket, frame []byte) ipPacket {
	if f.is64() {
		s.number = binary.BigEndian.Uint16(frame[ethernetHeader+4:]) - 0xbeef
	}
	return s
}

// wantsAtServer sends a client's packet, and compares what the server gets.
func (r *rig) wantsAtServer(t *testing.T, what string, f fullNATFlow, in ipPacket) {
	t.Helper()
	verdict, got, err := r.run(r.front, in.frame(t), true)
	if err != nil || verdict != xdpRedirect {
		t.Fatalf("%s: verdict %d, %v (outcomes %v)", what, verdict, err, r.outcomes())
	}
	sameBytes(t, what, f.withID(f.toServer(in), got).frame(t), got)
}

func (r *rig) wantsAtClient(t *testing.T, what string, f fullNATFlow, in ipPacket) {
	t.Helper()
	r.wants(what, r.back, in.frame(t), xdpRedirect, f.toClient(in).frame(t))
}
