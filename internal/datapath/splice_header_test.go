package datapath

import (
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// shake takes a connection with the PROXY protocol alone up to the client's third ACK.
func (c *talk) shake() {
	c.t.Helper()

	want := fullSYN
	want.seq = c.firstSeq()
	c.serverGets("SYN", c.fromClient(fullSYN), want)
	want = c.fullSYNACK()
	want.ack = clientISN + 1
	c.clientGets("SYN-ACK", c.fromServer(c.fullSYNACK()), want)
	c.cookie = serverISN
	c.clock = serverClock
}

// passesBothWays checks that data passes unchanged, as on an ordinary connection.
func (c *talk) passesBothWays() {
	c.t.Helper()

	reply := tcpSegment{flags: "A", seq: 0, ack: clientISN + 1, window: 64, data: "hello"}
	c.clientGets("reply", c.fromServer(reply), reply)

	for _, data := range []string{"", "GET"} {
		s := tcpSegment{flags: "A", seq: clientISN + 1, ack: 5, window: 502, data: data}
		c.serverGets("request", c.fromClient(s), s)
	}
}

// TestProxyHeader: the third ACK carries the header, and a full first segment passes as it is.
func TestProxyHeader(t *testing.T) {
	eachTalk(t, lvs.ProxyProtocol, func(t *testing.T, c *talk) {
		m := c.mirror()
		m.changes(t, false)
		c.shake()
		c.serverGets("header", c.fromClient(c.thirdACK()), c.ourACK())

		full := tcpSegment{flags: "A", seq: clientISN + 1, window: 502, data: string(pattern(1440))}
		c.serverGets("first segment", c.fromClient(full), full)
		if sent := m.changes(t, false); len(sent) != 0 {
			t.Errorf("synced before the server has the header: %+v", sent)
		}

		c.atClient("the header's ACK", c.fromServer(tcpSegment{flags: "A", ack: clientISN + 1}))
		sent := m.changes(t, false)
		if len(sent) != 1 || sent[0].Splice != (lvs.Splice{}) || sent[0].State != lvs.StateEstablished {
			t.Errorf("synced %+v, want one ordinary connection", sent)
		}

		c.passesBothWays()
	})
}

// TestProxyHeaderLost: the server's duplicate ACK gets the header again, once for each packet of the client. The client
// never sees that the server lacks it.
func TestProxyHeaderLost(t *testing.T) {
	for name, flags := range map[string]lvs.ServiceFlags{"alone": 0, "with the SYN proxy": lvs.SynProxy} {
		t.Run(name, func(t *testing.T) {
			eachTalk(t, flags|lvs.ProxyProtocol, func(t *testing.T, c *talk) {
				if flags == 0 {
					c.shake()
				} else {
					c.open()
				}

				duplicate := tcpSegment{flags: "A", ack: c.firstSeq() + 1}.with(stamps(serverClock, clientClock))
				for range 2 {
					c.serverGets("data", c.fromClient(tcpSegment{flags: "A", seq: clientISN + 1, ack: c.cookie + 1, window: 502, data: "GET"}),
						tcpSegment{flags: "A", seq: clientISN + 1, window: 502, data: "GET"})
					c.serverGets("header again", c.fromServer(duplicate), c.ourACK())
					c.clientGets("one more duplicate", c.fromServer(duplicate),
						tcpSegment{flags: "A", seq: c.cookie + 1, ack: clientISN + 1}.with(stamps(c.clock, clientClock)))
				}

				c.clientGets("greeting", c.fromServer(tcpSegment{flags: "A", ack: c.firstSeq() + 1, data: "220"}),
					tcpSegment{flags: "A", seq: c.cookie + 1, ack: clientISN + 1, data: "220"})
				c.serverGets("the greeting's ACK", c.fromClient(tcpSegment{flags: "A", seq: clientISN + 4, ack: c.cookie + 4, window: 9}),
					tcpSegment{flags: "A", seq: c.firstSeq() + 1, ack: 3, window: 9, data: c.header})
				c.wantsState("SYN_RECV")
				c.atClient("the header's ACK", c.fromServer(tcpSegment{flags: "A", seq: 3, ack: clientISN + 4}))
				c.wantsState("ESTABLISHED")
			})
		})
	}
}

// TestProxyHeaderAndServerCookies: a server that uses SYN cookies resets each segment that arrives before the header.
// Those RSTs don't reach the client, and the first brings the header. An RST for the header itself is a real one.
func TestProxyHeaderAndServerCookies(t *testing.T) {
	eachTalk(t, lvs.ProxyProtocol, func(t *testing.T, c *talk) {
		c.shake()
		data := c.thirdACK()
		reset := tcpSegment{flags: "R"}
		data.data = "GET"

		for range 2 {
			c.serverGets("data", c.fromClient(data), data)
			data.seq += 3
		}

		c.serverGets("header", c.fromServer(reset), c.ourACK())
		c.noneGets("the second segment's RST", c.fromServer(reset))
		c.wantsState("SYN_RECV")
		c.clientGets("the header's RST", c.fromServer(reset), reset)
	})
}

// TestProxyHeaderIsOurs: no data of the client can take the header's place.
func TestProxyHeaderIsOurs(t *testing.T) {
	eachTalk(t, lvs.ProxyProtocol, func(t *testing.T, c *talk) {
		must.NoError(t, c.table.SetTunes(Tune{Name: "sloppy_tcp", Value: 1}))
		early := tcpSegment{flags: "A", seq: c.firstSeq() + 1, data: "PROXY"}
		c.passes("without a SYN", c.front, early.in(t, c.request))

		syn, want := fullSYN, fullSYN
		syn.data = "PROXY"
		want.seq = c.firstSeq()
		c.serverGets("SYN with data", c.fromClient(syn), want)
		c.noneGets("before the SYN-ACK", c.fromClient(early))
		c.shake()
		c.noneGets("after the SYN-ACK", c.fromClient(early))
		syn = fullSYN
		syn.seq = c.firstSeq() - 1000
		c.fromClient(syn)
		c.noneGets("after another SYN", c.fromClient(early))
	})
}

// TestProxyHeaderPortReused: a SYN on an entry gets a header if the server accepts it, and changes nothing otherwise.
func TestProxyHeaderPortReused(t *testing.T) {
	eachTalk(t, lvs.ProxyProtocol, func(t *testing.T, c *talk) {
		c.shake()
		c.fromClient(c.thirdACK())
		c.passesBothWays()

		syn, want := fullSYN, fullSYN
		syn.seq = 9000
		want.seq = 9000 - uint32(len(c.header))
		c.serverGets("a stray SYN", c.fromClient(syn), want)
		c.passesBothWays()
		c.shake()
		c.serverGets("header", c.fromClient(c.thirdACK()), c.ourACK())
	})
}

// TestProxyHeaderRefused: the client takes a refusal only if it has the number of the client's own SYN.
func TestProxyHeaderRefused(t *testing.T) {
	eachTalk(t, lvs.ProxyProtocol, func(t *testing.T, c *talk) {
		shifted := fullSYN
		shifted.seq = c.firstSeq()
		c.serverGets("SYN", c.fromClient(fullSYN), shifted)
		if got := quotedSeq(t, c.pool.front, c.pass(c.back, c.errorFromServer(c.pool.back.unreachable, shifted))); got != clientISN {
			t.Errorf("the error quotes %d, want %d", got, clientISN)
		}

		c.clientGets("RST", c.fromServer(tcpSegment{flags: "RA", ack: c.firstSeq() + 1}), tcpSegment{flags: "RA", ack: clientISN + 1})
	})
}
