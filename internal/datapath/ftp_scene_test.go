package datapath

import (
	"net/netip"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

const (
	dataPort    = 51210 // 200,10
	ftpDataPort = 20
)

// An ftpSession is an open control connection to a NAT service. The service has a second server, whose turn is next.
type ftpSession struct {
	*talk
	f family
}

func (r *rig) openFTP(f family, flags lvs.ServiceFlags) ftpSession {
	r.t.Helper()

	c := &talk{rig: r, request: f.request(lvs.TCP, ftpPort)}
	c.service = lvs.Service{ServiceKey: f.service(lvs.TCP, ftpPort), Scheduler: "rr", Flags: flags}
	if flags&lvs.Persistent != 0 {
		c.service.Timeout = 5 * time.Minute
	}

	r.addFullNAT(c.service, f.destination(ftpPort, lvs.Masquerade, 1))
	s := ftpSession{c, f}
	c.reply = s.fromPort(ftpPort, c.request.from)
	s.toServer(c.request, tcpSegment{flags: "S"}, ftpPort)
	s.toClient(c.reply, tcpSegment{flags: "SA"}, ftpPort)
	s.toServer(c.request, tcpSegment{flags: "A"}, ftpPort)

	other := f
	other.server = f.server.Next()
	must.NoError(r.t, r.table.AddDestination(c.service.ServiceKey, other.destination(ftpPort, lvs.Masquerade, 1)))

	return s
}

// eachFTP runs test with a session in each family.
func eachFTP(t *testing.T, flags lvs.ServiceFlags, test func(t *testing.T, s ftpSession)) {
	t.Helper()
	r := newRig(t, spliceConnections)
	for _, f := range families {
		r.subtest(t, f.name, func(t *testing.T) { test(t, r.openFTP(f, flags)) })
	}
}

// fromPort returns the addresses of the server's packets from a port.
func (s ftpSession) fromPort(port uint16, to netip.AddrPort) ipPacket {
	return s.f.reply(lvs.TCP).snat(netip.AddrPortFrom(s.f.server, port)).dnat(to)
}

// toPort returns the addresses of the client's packets from one port to another.
func (s ftpSession) toPort(from, to uint16) ipPacket {
	return s.f.request(lvs.TCP, to).snat(netip.AddrPortFrom(s.f.client, from))
}

// forwards sends a segment, and returns the data that comes out with the addresses of want.
func (s ftpSession) forwards(in int, p ipPacket, segment tcpSegment, want ipPacket) string {
	s.t.Helper()

	frame := s.pass(in, segment.in(s.t, p))
	if frame == nil {
		s.t.Fatalf("%v from %v: dropped (outcomes %v)", segment, p.from, s.outcomes())
	}

	got, out := readSegment(s.t, frame)
	if out.from != want.from || out.to != want.to || got.seq != segment.seq || got.ack != segment.ack {
		s.t.Errorf("%v goes from %v to %v, want %v from %v to %v", got, out.from, out.to, segment, want.from, want.to)
	}

	return got.data
}

// toServer checks that a client's segment reaches that port of the server.
func (s ftpSession) toServer(p ipPacket, segment tcpSegment, port uint16) string {
	s.t.Helper()
	return s.forwards(s.front, p, segment, p.dnat(netip.AddrPortFrom(s.f.server, port)))
}

// toClient checks that a server's segment reaches the client from that port of the VIP.
func (s ftpSession) toClient(p ipPacket, segment tcpSegment, port uint16) string {
	s.t.Helper()
	return s.forwards(s.back, p, segment, p.snat(netip.AddrPortFrom(s.f.vip, port)))
}

func (s ftpSession) command(text string) {
	s.t.Helper()
	if got := s.toServer(s.request, tcpSegment{flags: "A", data: text}, ftpPort); got != text {
		s.t.Errorf("the server gets %q, want %q", got, text)
	}
}

// answer returns what the client gets for the server's text.
func (s ftpSession) answer(text string) string {
	s.t.Helper()
	return s.toClient(s.reply, tcpSegment{flags: "A", data: text}, ftpPort)
}

// passive opens a data connection from the client. Its SYN comes twice.
func (s ftpSession) passive(from, port uint16) {
	s.t.Helper()

	p := s.toPort(from, port)
	s.toServer(p, tcpSegment{flags: "S"}, port)
	s.toServer(p, tcpSegment{flags: "S"}, port)
	s.toClient(s.fromPort(port, p.from), tcpSegment{flags: "SA"}, port)
	s.toServer(p, tcpSegment{flags: "A"}, port)
	s.wantsEstablished(p)
}

// active opens a data connection from the server. Its SYN comes twice.
func (s ftpSession) active(from, port uint16) {
	s.t.Helper()

	p := s.toPort(port, from)
	s.toClient(s.fromPort(from, p.from), tcpSegment{flags: "S"}, from)
	s.toClient(s.fromPort(from, p.from), tcpSegment{flags: "S"}, from)
	s.toServer(p, tcpSegment{flags: "SA"}, from)
	s.toClient(s.fromPort(from, p.from), tcpSegment{flags: "A"}, from)
	s.wantsEstablished(p)
}

func (s ftpSession) wantsEstablished(p ipPacket) {
	s.t.Helper()
	if c := s.connectionFrom(p); c.State != lvs.StateEstablished {
		s.t.Errorf("not established: %+v", c)
	}
}

// unexpected checks that a SYN is left to the host.
func (s ftpSession) unexpected(what string, in int, p ipPacket) {
	s.t.Helper()
	s.passes(what, in, tcpSegment{flags: "S"}.in(s.t, p))
}
