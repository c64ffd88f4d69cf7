package datapath

import (
	"encoding/binary"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// TestSynProxy: a SYN costs no entry, and after both handshakes each side sees its own numbers.
func TestSynProxy(t *testing.T) {
	eachTalk(t, lvs.SynProxy, func(t *testing.T, c *talk) {
		c.counted(map[string]uint64{"answer syn_cookie": 1}, func() {
			got := c.greet(fullSYN)
			want := tcpSegment{flags: "SA", seq: c.cookie, ack: clientISN + 1}.with(mss(1440), sackOK, stamps(c.clock, clientClock), wscale(9))
			if got.String() != want.String() {
				t.Errorf("the SYN-ACK is\n%v, want\n%v", got, want)
			}
		})

		c.wantsState("none")
		c.open()
		c.wantsState("ESTABLISHED")
		c.exchange()
		c.serverGets("options at odd offsets",
			c.fromClient(tcpSegment{flags: "A", seq: 14, ack: c.cookie + 6}.with(nop, sack(c.cookie+8, c.cookie+9), stamps(1, c.clock))),
			tcpSegment{flags: "A", seq: 14, ack: 5}.with(sack(7, 8), stamps(1, serverClock)))
		c.clientGets("largest window", c.fromServer(tcpSegment{flags: "FA", seq: 5, ack: 14, window: 40000}),
			tcpSegment{flags: "FA", seq: c.cookie + 6, ack: 14, window: 65535})
		c.serverGets("RST", c.fromClient(tcpSegment{flags: "R", seq: 14}), tcpSegment{flags: "R", seq: 14})
		c.wantsState("CLOSE")
	})
}

// TestSynProxyWithoutTimestamps: the cookie alone has the client's options, as Windows needs.
func TestSynProxyWithoutTimestamps(t *testing.T) {
	eachTalk(t, lvs.SynProxy, func(t *testing.T, c *talk) {
		for i, row := range []struct{ syn, want tcpSegment }{
			{tcpSegment{}.with(mss(1452), nop, wscale(8), nop, nop, sackOK), tcpSegment{window: 100 << 8}.with(mss(1440), wscale(8), sackOK)},
			{tcpSegment{}.with(mss(9000), wscale(200)), tcpSegment{window: 65535}.with(mss(8940), wscale(14))},
			{tcpSegment{}.with(mss(1399), wscale(0)), tcpSegment{window: 100}.with(mss(1360), wscale(0))},
			{tcpSegment{}.with(mss(100), option(200), sackOK), tcpSegment{window: 100}.with(mss(536), sackOK)},
		} {
			c.request = c.request.snat(withPort(c.request.from, 50000+uint16(i)))
			row.syn.flags = "S"
			row.syn.seq = clientISN
			row.want.flags = "S"
			row.want.seq = clientISN
			c.greet(row.syn)
			c.serverGets("SYN", c.fromClient(tcpSegment{flags: "A", seq: clientISN + 1, ack: c.cookie + 1, window: 100}), row.want)
		}
	})
}

// TestSynProxyPlainServer: windows stay right if the server has no options, and the next client is offered none that
// the server lacks.
func TestSynProxyPlainServer(t *testing.T) {
	eachTalk(t, lvs.SynProxy, func(t *testing.T, c *talk) {
		c.pend()
		c.serverGets("ACK", c.fromServer(tcpSegment{flags: "SA", seq: 99, ack: clientISN + 1, window: 8192}.with(mss(1300))),
			tcpSegment{flags: "A", seq: clientISN + 1, ack: 100, window: 502 << 7})
		c.clientGets("window update", c.clone(), tcpSegment{flags: "A", seq: c.cookie + 1, ack: clientISN + 1, window: 8192 >> 9})
		c.serverGets("large window", c.fromClient(tcpSegment{flags: "A", seq: clientISN + 1, ack: c.cookie + 1, window: 600}),
			tcpSegment{flags: "A", seq: clientISN + 1, ack: 100, window: 65535})

		tooBig := c.fromClient(tcpSegment{flags: "A", seq: clientISN + 1, ack: c.cookie + 1, data: string(pattern(1301))})
		icmp := tooBig[ethernetHeader+c.pool.front.header:]
		mtu := int(binary.BigEndian.Uint16(icmp[6:]))
		if icmp[0] != c.pool.front.tooBig.kind || mtu != 1320+c.pool.front.header {
			t.Errorf("a segment over the server's MSS gets ICMP type %d with MTU %d", icmp[0], mtu)
		}

		c.request = c.request.snat(withPort(c.request.from, 50000))
		got := c.greet(fullSYN)
		if want := (tcpSegment{flags: "SA", seq: c.cookie, ack: clientISN + 1}.with(mss(1300), wscale(9))); got.String() != want.String() {
			t.Errorf("the next client gets\n%v, want\n%v", got, want)
		}
	})
}

// TestSynProxyBadCookies: only the ACK or the window probe that follows our SYN-ACK opens a connection.
func TestSynProxyBadCookies(t *testing.T) {
	eachTalk(t, lvs.SynProxy, func(t *testing.T, c *talk) {
		c.greet(fullSYN)

		for what, change := range map[string]func(*tcpSegment){
			"another cookie": func(s *tcpSegment) { s.ack += 1000 },
			"a larger MSS":   func(s *tcpSegment) { s.ack += 1 << 24 },
			"another scale":  func(s *tcpSegment) { s.ack += 1 << 28 },
			"after a lost byte": func(s *tcpSegment) {
				s.seq++
				s.data = "ET"
			},
			"data in the SYN's": func(s *tcpSegment) {
				s.seq--
				s.data = "x"
			},
			"RST":     func(s *tcpSegment) { s.flags = "RA" },
			"SYN-ACK": func(s *tcpSegment) { s.flags = "SA" },
		} {
			s := c.thirdACK()
			change(&s)
			c.passes(what, c.front, s.in(t, c.request))
		}

		c.passes("another port", c.front, c.thirdACK().in(t, c.request.snat(withPort(c.request.from, 50000))))
		c.wantsState("none")
		probe := c.thirdACK()
		probe.seq--
		c.serverGets("window probe", c.fromClient(probe), c.ourSYN())
	})
}

// TestSynProxyLosses: each side's retransmission repeats our step of the handshake.
func TestSynProxyLosses(t *testing.T) {
	eachTalk(t, lvs.SynProxy, func(t *testing.T, c *talk) {
		c.pend()
		c.counted(map[string]uint64{"drop handshake": 2}, func() {
			c.noneGets("an ACK at once", c.fromClient(c.thirdACK()))
			c.noneGets("a late copy of the SYN", c.fromClient(fullSYN))
		})

		c.turn(200)
		c.serverGets("SYN again", c.fromClient(c.thirdACK()), c.ourSYN())
		c.serverGets("an earlier connection's ACK", c.fromServer(tcpSegment{flags: "A", seq: 7, ack: 777}), tcpSegment{flags: "R", seq: 777})

		wrong := c.fullSYNACK()
		wrong.ack++
		c.noneGets("a SYN-ACK for another SYN", c.fromServer(wrong))

		for range 2 {
			c.serverGets("ACK", c.fromServer(c.fullSYNACK()), c.ourACK())
			c.atClient("window update", c.clone())
		}

		wrong = c.fullSYNACK()
		wrong.seq = 12345
		c.noneGets("a SYN-ACK with another number", c.fromServer(wrong))
		c.exchange()
	})
}

// TestSynProxyRefused: the client is connected already, so it is reset.
func TestSynProxyRefused(t *testing.T) {
	eachTalk(t, lvs.SynProxy|lvs.ProxyProtocol, func(t *testing.T, c *talk) {
		reset := func() tcpSegment { return tcpSegment{flags: "RA", seq: c.cookie + 1, ack: clientISN + 1} }
		c.pend()
		c.noneGets("RST for another SYN", c.fromServer(tcpSegment{flags: "RA", ack: 4}))
		c.clientGets("RST", c.fromServer(tcpSegment{flags: "RA", ack: c.firstSeq() + 1}), reset())
		c.wantsState("CLOSE")

		c.pend()
		c.clientGets("port unreachable", c.pass(c.back, c.errorFromServer(c.pool.back.unreachable, c.ourSYN())), reset())
		c.wantsState("none")

		c.greet(fullSYN)
		must.NoError(t, c.table.DeleteDestination(c.service.ServiceKey, c.server().Addr))
		c.clientGets("no server since the SYN", c.fromClient(c.thirdACK()), tcpSegment{flags: "R", seq: c.cookie + 1})
		c.counted(map[string]uint64{"answer unreachable": 1}, func() { c.fromClient(fullSYN) })
	})
}

// TestSynProxyBypassed: the proxy is off while the service has a server whose replies it would not see.
func TestSynProxyBypassed(t *testing.T) {
	eachTalk(t, lvs.SynProxy, func(t *testing.T, c *talk) {
		c.greet(fullSYN)
		must.NoError(t, c.table.DeleteDestination(c.service.ServiceKey, c.server().Addr))
		must.NoError(t, c.table.AddDestination(c.service.ServiceKey, c.pool.front.destination(c.service.Addr.Port(), lvs.DirectRoute, 1)))
		c.clientGets("an earlier cookie", c.fromClient(c.thirdACK()), tcpSegment{flags: "R", seq: c.cookie + 1})
		c.counted(map[string]uint64{"forward route": 1}, func() { c.fromClient(fullSYN) })
	})
}

// TestSynProxyPortReused: a SYN changes nothing on an open connection, until its client returns the cookie.
func TestSynProxyPortReused(t *testing.T) {
	eachTalk(t, lvs.SynProxy, func(t *testing.T, c *talk) {
		c.open()
		syn := fullSYN
		syn.seq = 9000

		next := *c
		next.greet(syn)
		c.exchange()

		ack := next.thirdACK()
		want := c.ourSYN()
		ack.seq = 9001
		want.seq = 9000
		c.serverGets("SYN", c.fromClient(ack), want)
		c.wantsState("SYN_RECV")
	})
}

// errorFromServer returns an ICMP error of the server about a segment that it got.
func (c *talk) errorFromServer(e icmpError, about tcpSegment) []byte {
	e.source = serverMAC(2)
	e.destination = backMAC
	e.from = c.reply.from.Addr()
	e.to = c.reply.to.Addr()
	e.hops = 60
	e.quote = about.in(c.t, c.reply.snat(c.reply.to).dnat(c.reply.from))[ethernetHeader:]

	return e.frame(c.t)
}

// quotedSeq verifies the checksum of an ICMP error, and returns the sequence number that it quotes.
func quotedSeq(t *testing.T, f family, frame []byte) uint32 {
	t.Helper()

	if frame == nil {
		t.Fatal("the error was dropped")
	}

	icmp := frame[ethernetHeader+f.header:]
	summed := icmp
	if f.client.Is6() {
		summed = append(numbers(58, uint32(len(icmp))), frame[ethernetHeader+8:]...)
	}
	if onesSum(summed) != 0xffff {
		t.Errorf("the error has a wrong checksum: %x", frame)
	}

	return binary.BigEndian.Uint32(icmp[8+f.header+4:])
}

// TestSynProxyErrors: an ICMP error quotes the number that its receiver has sent, or the server would ignore it.
func TestSynProxyErrors(t *testing.T) {
	eachTalk(t, lvs.SynProxy, func(t *testing.T, c *talk) {
		c.open()
		front := c.pool.front
		e := front.tooBig
		e.source = routerMAC
		e.destination = frontMAC
		e.from = front.router
		e.to = front.vip
		e.hops = 60
		e.mtu = 1400
		e.quote = tcpSegment{flags: "A", seq: c.cookie + 501}.in(t, c.request.snat(c.request.to).dnat(c.request.from))[ethernetHeader:]
		if got := quotedSeq(t, c.pool.back, c.pass(c.front, e.frame(t))); got != 500 {
			t.Errorf("a router's error quotes %d, want 500", got)
		}

		tooBig := c.fromServer(tcpSegment{flags: "A", seq: 600, ack: clientISN + 1, data: string(pattern(1490))})
		if got := quotedSeq(t, c.pool.back, tooBig); got != 600 {
			t.Errorf("the director's error quotes %d, want 600", got)
		}
		if got := quotedSeq(t, front, c.pass(c.back, c.errorFromServer(c.pool.back.exceeded, tcpSegment{flags: "A", seq: 77}))); got != 77 {
			t.Errorf("the server's error quotes %d, want 77", got)
		}
	})
}

// TestSynProxyAdopted: sync sends a connection once its numbers are known, and the peer translates it alike.
func TestSynProxyAdopted(t *testing.T) {
	eachTalk(t, lvs.SynProxy, func(t *testing.T, c *talk) {
		m := c.mirror()
		m.changes(t, false)
		c.pend()
		if sent := m.changes(t, false); len(sent) != 0 {
			t.Errorf("synced before the server answered: %+v", sent)
		}

		c.fromServer(c.fullSYNACK())
		sent := m.changes(t, false)
		want := lvs.Splice{Seq: c.cookie - serverISN, Timestamp: c.clock - serverClock, ServerShift: 1, MSS: 1400}
		if len(sent) != 1 || sent[0].Splice != want {
			t.Fatalf("synced %+v, want one connection with %v", sent, want)
		}

		// The peer has not seen this client's port.
		c.request = c.request.snat(withPort(c.request.from, 50000))
		sent[0].Client = c.request.from
		c.reply.to = c.request.from
		if sent[0].Local.IsValid() {
			sent[0].Local = withPort(sent[0].Local, sent[0].Local.Port()^1)
			c.reply.to = sent[0].Local
		}

		if n, err := m.Adopt(sent); n != 1 || err != nil {
			t.Fatalf("adopted %d: %v", n, err)
		}

		c.exchange()
		m.changes(t, false)

		for _, again := range m.changes(t, true) {
			diff := cmp.Diff(want, again.Splice)
			if again.Client == c.request.from && again.Virtual == c.request.to && diff != "" {
				t.Errorf("synced back (-want +got):\n%s", diff)
			}
		}
	})
}
