package datapath

import (
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// TestSCTPForwarded: NAT changes the port, and the CRC with it.
func TestSCTPForwarded(t *testing.T) {
	eachSCTP(t, func(t *testing.T, r *rig, f family) {
		both := func(name string, shape func(ipPacket) ipPacket) {
			for forwarding, port := range forwardings {
				in := shape(f.request(lvs.SCTP, port))
				r.wants(forwarding.String()+", "+name, r.front, in.frame(t), xdpRedirect, f.toServer(in, forwarding).frame(t))
			}
			in := shape(f.reply(lvs.SCTP))
			r.wants("reply, "+name, r.back, in.frame(t), xdpRedirect, f.toClient(in).frame(t))
		}

		for _, row := range shapes {
			both(row.name, row.shape)
		}

		both("a length with all low bits", func(s ipPacket) ipPacket {
			s.payload = pattern(1020 - 16)
			return s
		})

		both("the CRC left to a device", func(s ipPacket) ipPacket {
			s.noChecksum = true
			return s
		})
	})
}

// TestSCTPFragments: the first fragment has the CRC, and only its chunks tell how long the packet is.
func TestSCTPFragments(t *testing.T) {
	eachSCTP(t, func(t *testing.T, r *rig, f family) {
		in := f.datagram(lvs.SCTP, masqPort)
		r.eachFragment(t, "request", r.front, in, f.toServer(in, lvs.Masquerade))

		for _, size := range []int{1 << 11, 1 << 12, 1 << 13, 1 << 14, 1 << 15} {
			in.payload = pattern(size + 1)
			r.wants(fmt.Sprint(size, " bytes"), r.front, in.fragments(t, 64)[0], xdpRedirect, f.toServer(in, lvs.Masquerade).fragments(t, 64)[0])
		}

		reply := f.reply(lvs.SCTP)
		reply.flags = "HEARTBEAT+DATA"
		reply.payload = pattern(101)
		r.wants("two chunks", r.back, reply.fragments(t, 160)[0], xdpRedirect, f.toClient(reply).fragments(t, 160)[0])
	})
}

func TestSCTPStates(t *testing.T) {
	const handshake = ">INIT <INIT-ACK >COOKIE-ECHO <COOKIE-ACK "
	eachSCTP(t, func(t *testing.T, r *rig, f family) {
		for _, row := range []struct {
			port          uint16
			script, state string
			seconds       time.Duration
			halfOpen      uint32
		}{
			{masqPort, ">INIT", "INIT1", 4, 1},
			{masqPort, ">INIT >INIT", "INIT", 61, 1},
			{masqPort, ">INIT <ABORT", "REJECTED", 4, 0},
			{masqPort, ">INIT <INIT-ACK", "C-SENT", 61, 1},
			{masqPort, ">INIT <INIT-ACK >COOKIE-ECHO", "C-REPLIED", 61, 0},
			{masqPort, ">INIT <INIT-ACK >COOKIE-ECHO <COOKIE-ACK+ABORT", "CLOSED", 61, 0},
			{masqPort, handshake + ">DATA <HEARTBEAT >I-DATA >INIT", "ESTABLISHED", 900, 0},
			{masqPort, handshake + ">SHUTDOWN", "S-RECEIVED", 61, 0},
			{masqPort, handshake + ">SHUTDOWN <SHUTDOWN-ACK", "S-ACK-SENT", 61, 0},
			{masqPort, handshake + "<SHUTDOWN", "S-SENT", 61, 0},
			{masqPort, handshake + "<SHUTDOWN >SHUTDOWN-ACK", "CLOSED", 61, 0},
			{masqPort, handshake + ">ABORT >INIT", "INIT1", 4, 1}, // a new association from the same port
			{routePort, ">INIT >COOKIE-ECHO+DATA", "ESTABLISHED", 900, 0},
			{routePort, ">INIT >COOKIE-ECHO >SHUTDOWN >SHUTDOWN-COMPLETE", "CLOSED", 61, 0},
		} {
			r.chunks(f, row.port, row.script)
			c := r.only()
			name := lvs.StateName(c.Protocol, c.State)
			if name != row.state || c.Active != (name == "ESTABLISHED") ||
				c.Expires != row.seconds*time.Second || c.Expires != lvs.SCTPTimeout(c.State) || r.pool().HalfOpen != row.halfOpen {
				t.Errorf("%s: %s, %+v, %d half-open; want %+v", row.script, name, c, r.pool().HalfOpen, row)
			}
			if wrong := r.auditCounts(); wrong != nil {
				t.Error(row.script, wrong)
			}

			r.expireAll()
		}
	})
}

func TestSCTPWithoutConnection(t *testing.T) {
	eachSCTP(t, func(t *testing.T, r *rig, f family) {
		in := f.request(lvs.SCTP, routePort)
		r.tune("sloppy_tcp", "1")
		r.tune("sloppy_sctp", "0")

		r.counted(map[string]uint64{"pass no_connection": 2, "pass malformed": 1, "forward route": 1}, func() {
			in.flags = "DATA"
			r.passes("DATA", r.front, in.frame(t))
			r.tune("sloppy_sctp", "1")
			r.passes("no chunk", r.front, in.fragments(t, 8)[0])
			in.flags = "ABORT"
			r.passes("ABORT with sloppy_sctp", r.front, in.frame(t))
			in.flags = "DATA"
			r.receive(r.front, in.frame(t))
		})

		if c := r.only(); c.State != lvs.SCTPEstablished {
			t.Errorf("DATA with sloppy_sctp opens %+v, want it established", c)
		}

		r.expireAll()
		r.counted(map[string]uint64{"forward route": 1}, func() { r.chunks(f, routePort, ">COOKIE-ECHO+ABORT") })
	})
}

func TestSCTPErrorRelayed(t *testing.T) {
	eachSCTP(t, func(t *testing.T, r *rig, f family) {
		r.chunks(f, masqPort, ">INIT")
		reply := f.reply(lvs.SCTP)
		e := f.tooBig
		e.source = routerMAC
		e.destination = frontMAC
		e.hops = 50
		e.mtu = 1280
		e.from = f.router
		e.to = f.vip
		e.quote = f.quoteOf(t, f.toClient(reply), 8)

		want := e.sent(backMAC, serverMAC(2))
		want.to = f.server
		want.quote = f.translated(t, e.quote, f.toClient(reply).snat(reply.from))
		r.wants("too big", r.front, e.frame(t), xdpRedirect, want.frame(t))
	})
}

func TestSCTPAdopted(t *testing.T) {
	eachSCTP(t, func(t *testing.T, r *rig, f family) {
		m := r.mirror()
		r.chunks(f, masqPort, ">INIT <INIT-ACK >COOKIE-ECHO")
		if early := m.changes(t, false); early != nil {
			t.Errorf("synced before it is established: %v", early)
		}

		r.chunks(f, masqPort, "<COOKIE-ACK")
		reported := m.changes(t, false)
		r.expireAll()
		if n, err := m.Adopt(reported); n != 1 || err != nil {
			t.Fatalf("adopted %d, %v", n, err)
		}

		in := f.reply(lvs.SCTP)
		in.flags = "DATA"
		r.wants("the server's packet", r.back, in.frame(t), xdpRedirect, f.toClient(in).frame(t))

		for _, step := range []struct {
			script string
			open   int
		}{{">SHUTDOWN <SHUTDOWN-ACK", 1}, {">SHUTDOWN-COMPLETE", 0}} {
			r.chunks(f, masqPort, step.script)
			n, err := r.table.CountOpen(f.service(lvs.SCTP, masqPort), netip.AddrPortFrom(f.server, serverPort))
			if n != step.open || err != nil {
				t.Errorf("after %s: %d open, %v; want %d", step.script, n, err, step.open)
			}
		}
	})
}

func TestSCTPDenied(t *testing.T) {
	eachSCTP(t, func(t *testing.T, r *rig, f family) {
		r.chunks(f, routePort, ">INIT >COOKIE-ECHO")
		rule := lvs.AccessRule{Deny: true, Source: netip.PrefixFrom(f.client, f.client.BitLen()), VIP: f.vip, Protocol: lvs.SCTP, Port: routePort}
		must.NoError(t, r.table.setAccessRules([]lvs.AccessRule{rule}))

		r.counted(map[string]uint64{"drop access": 1, "forward masq_in": 1}, func() {
			r.chunks(f, routePort, ">DATA")
			r.chunks(f, masqPort, ">INIT")
		})
	})
}
