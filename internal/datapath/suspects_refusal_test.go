package datapath

import (
	"net/netip"
	"testing"

	"github.com/drover-lvs/drover/internal/datapath/nexthop"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// TestRefusalIsHeld: a connection's first refusal is reported and dropped, and its second reaches the client.
func TestRefusalIsHeld(t *testing.T) {
	eachTalk(t, lvs.QuickProbe, func(t *testing.T, c *talk) {
		refused := lvs.Suspect{Service: c.service.ServiceKey, Server: c.server().Addr, Refused: true}
		reset := tcpSegment{flags: "RA", ack: clientISN + 1}
		c.serverGets("SYN", c.fromClient(fullSYN), fullSYN)
		c.counted(map[string]uint64{"drop refusal": 1}, func() { c.noneGets("RST", c.fromServer(reset)) })
		c.wantsState("SYN_RECV")
		c.wantsSuspects("RST", refused)
		c.serverGets("SYN again", c.fromClient(fullSYN), fullSYN)
		c.clientGets("RST again", c.fromServer(reset), reset)
		c.wantsState("CLOSE")
		c.wantsSuspects("RST again, at once")

		c.turn(100)
		c.serverGets("the next connection", c.fromClient(fullSYN), fullSYN)
		c.noneGets("port unreachable", c.pass(c.back, c.errorFromServer(c.pool.back.unreachable, fullSYN)))
		c.wantsSuspects("port unreachable", refused)
		c.serverGets("SYN again", c.fromClient(fullSYN), fullSYN)
		c.atClient("the server is back", c.fromServer(c.fullSYNACK()))
		c.fromClient(tcpSegment{flags: "A", seq: clientISN + 1})
		c.clientGets("RST of an open connection", c.fromServer(reset), reset)

		c.serverGets("the next connection", c.fromClient(fullSYN), fullSYN)
		must.NoError(t, c.table.DeleteDestination(c.service.ServiceKey, c.server().Addr))
		c.noneGets("RST of a server that has just left", c.fromServer(reset))
		c.wait(200)
		c.wantsSuspects("in the end", lvs.Suspect{Service: refused.Service, Server: refused.Server})
	})
}

func TestTunnelRefusalIsHeld(t *testing.T) {
	r := newRig(t, 4096)
	r.table.network = new(nexthop.Resolver)

	for _, p := range tunnelPools()[:4] {
		key := p.inner.service(lvs.TCP, p.port)
		r.addFullNAT(lvs.Service{ServiceKey: key, Scheduler: "rr", Flags: lvs.QuickProbe}, p.server)
		_, sent := r.receive(r.front, p.inner.request(lvs.TCP, p.port).frame(t))
		e := p.about(p.outer.unreachable, sent, 200).frame(t)
		r.counted(map[string]uint64{"drop refusal": 1}, func() { r.receive(r.back, e) })
		r.wantsSuspects(p.name, lvs.Suspect{Service: key, Server: p.server.Addr, Refused: true})
		r.counted(map[string]uint64{"forward icmp": 1}, func() { r.receive(r.back, e) })
	}
}

// TestSynProxyLeavesServer: the client is connected already, so its window probe takes the place of a repeated SYN.
func TestSynProxyLeavesServer(t *testing.T) {
	eachTalk(t, lvs.SynProxy|lvs.QuickProbe, func(t *testing.T, c *talk) {
		dead := c.server()
		dead.Addr = netip.AddrPortFrom(c.pool.back.host(3), serverPort)
		must.NoError(t, c.table.AddDestination(c.service.ServiceKey, dead)) // rr begins with the newest
		c.greet(fullSYN)

		_, syn := readSegment(t, c.fromClient(c.thirdACK()))
		c.reply = c.pool.back.reply(lvs.TCP).snat(dead.Addr).dnat(syn.from)
		c.noneGets("RST", c.fromServer(tcpSegment{flags: "RA", ack: c.firstSeq() + 1}))
		c.wantsSuspects("RST", lvs.Suspect{Service: c.service.ServiceKey, Server: dead.Addr, Refused: true})
		must.NoError(t, c.table.DeleteDestination(c.service.ServiceKey, dead.Addr))

		probe := c.thirdACK()
		probe.seq--
		c.serverGets("SYN", c.fromClient(probe), c.ourSYN())
		c.serverGets("ACK", c.fromServer(c.fullSYNACK()), c.ourACK())
		c.exchange()
	})
}

// TestSynProxyRefusedLater: window probes come too soon for the director's verdict, so they don't repeat a refused SYN.
func TestSynProxyRefusedLater(t *testing.T) {
	eachTalk(t, lvs.SynProxy|lvs.QuickProbe, func(t *testing.T, c *talk) {
		reset := tcpSegment{flags: "RA", ack: c.firstSeq() + 1}
		c.pend()
		c.noneGets("RST", c.fromServer(reset))
		c.turn(200)
		c.noneGets("a window probe", c.fromClient(c.thirdACK()))
		c.turn(800)
		c.serverGets("SYN again", c.fromClient(c.thirdACK()), c.ourSYN())
		c.clientGets("RST again", c.fromServer(reset), tcpSegment{flags: "RA", seq: c.cookie + 1, ack: clientISN + 1})
	})
}

// TestLocalRefusalIsHeld: the RST of a NAT server on this host passes only the egress hook.
func TestLocalRefusalIsHeld(t *testing.T) {
	r := newRig(t, 4096)
	r.table.network = new(nexthop.Resolver)

	c := &talk{rig: r}
	egress := r.borrowed.programsAtTC(t).LeaveByInterface
	for _, f := range families {
		key := f.service(lvs.TCP, masqPort)
		local := netip.AddrPortFrom(f.director(), serverPort)
		r.addFullNAT(lvs.Service{ServiceKey: key, Scheduler: "rr", Flags: lvs.QuickProbe}, lvs.Destination{Addr: local, Weight: 1})
		r.receive(r.front, f.request(lvs.TCP, masqPort).frame(t))

		reset := tcpSegment{flags: "RA"}.in(t, f.reply(lvs.TCP).snat(local))
		for _, want := range []uint32{xdpDrop, xdpPass} {
			if verdict, _ := c.runTC(egress, r.front, reset); verdict != want {
				t.Errorf("%s: verdict %d, want %d", f.name, verdict, want)
			}
		}

		r.wantsSuspects(f.name, lvs.Suspect{Service: key, Server: local, Refused: true})
	}
}
