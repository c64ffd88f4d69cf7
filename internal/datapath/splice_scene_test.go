package datapath

import (
	"bytes"
	"encoding/binary"
	"errors"
	"net/netip"
	"testing"

	"github.com/cilium/ebpf"
	"github.com/gopacket/gopacket/layers"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// spliceConnections is the size of table with which a rig has the maps and the code for splices.
// Tests without splices use this size too, which saves a load.
const spliceConnections = 1024

// A splicePool is one way to translate a connection.
type splicePool struct {
	name        string
	front, back family
	forwarding  lvs.Forwarding
}

var splicePools = []splicePool{
	{"NAT IPv4", families[0], families[0], lvs.Masquerade},
	{"NAT IPv6", families[1], families[1], lvs.Masquerade},
	{"FULLNAT IPv4", families[0], families[0], lvs.FullNAT},
	{"FULLNAT IPv6", families[1], families[1], lvs.FullNAT},
	{"NAT64", families[1], families[0], lvs.FullNAT},
}

// The first numbers of the two sides. Each wraps around within a few bytes.
const (
	clientISN, clientClock uint32 = 10, 5000
	serverISN, serverClock uint32 = 1<<32 - 1, 70000
)

// A talk is a connection to a service of its own, whose two sides the test plays.
type talk struct {
	*rig
	pool           splicePool
	service        lvs.Service
	request, reply ipPacket // the addresses of each side's packets; reply's are known once the server has a packet
	clones         int      // a socket that sees what comes in by back
	cookie, clock  uint32   // of the director's SYN-ACK
	header         string   // the PROXY header, if the service has one
}

// eachTalk runs test for each pool, with a service that has those flags.
func eachTalk(t *testing.T, flags lvs.ServiceFlags, test func(t *testing.T, c *talk)) {
	t.Helper()

	r := newRig(t, spliceConnections)
	for i, p := range splicePools {
		r.subtest(t, p.name, func(t *testing.T) {
			c := &talk{rig: r, pool: p, clones: listen(t, backName)}
			c.service = lvs.Service{ServiceKey: p.front.service(lvs.TCP, masqPort+uint16(i)), Scheduler: "rr", Flags: flags}
			if p.forwarding == lvs.FullNAT {
				c.service.Local = lvs.NewLocalAddresses(p.back.host(localHost))
			}

			r.addFullNAT(c.service, c.server())
			c.request = p.front.request(lvs.TCP, c.service.Addr.Port())
			if flags&lvs.ProxyProtocol != 0 {
				c.header = proxyHeader(c.request.from, c.request.to)
			}

			test(t, c)
		})
	}
}

func (c *talk) server() lvs.Destination {
	return c.pool.back.destination(serverPort, c.pool.forwarding, 1)
}

// firstSeq returns the sequence number of the SYN that the server gets.
func (c *talk) firstSeq() uint32 { return clientISN - uint32(len(c.header)) }

// pass runs a frame through the data path, and through TC too if XDP hands it over. It returns nil for a drop.
func (c *talk) pass(in int, frame []byte) []byte {
	c.t.Helper()

	verdict := uint32(xdpPass)
	out := frame
	if frame[6]&1 == 0 {
		verdict, out = c.receive(in, frame)
	}
	if verdict == xdpPass && out[6]&1 != 0 {
		verdict, out = c.runTC(c.borrowed.programsAtTC(c.t.(*testing.T)).TakeFromXdp, in, out)
	}
	if verdict == xdpDrop {
		return nil
	}
	if verdict != xdpRedirect {
		c.t.Fatalf("verdict %d (outcomes %v)", verdict, c.outcomes())
	}

	return out
}

func (c *talk) runTC(program *ebpf.Program, in int, frame []byte) (verdict uint32, out []byte) {
	c.t.Helper()
	options := ebpf.RunOptions{Data: frame, DataOut: make([]byte, 2048), Context: skbContext{Ifindex: uint32(in)}}
	verdict, err := program.Run(&options)
	must.NoError(c.t, err)
	return asXDP[int32(verdict)], options.DataOut
}

func (c *talk) fromClient(s tcpSegment) []byte {
	c.t.Helper()
	return c.pass(c.front, s.in(c.t, c.request))
}

func (c *talk) fromServer(s tcpSegment) []byte {
	c.t.Helper()
	return c.pass(c.back, s.in(c.t, c.reply))
}

// clone waits for the clone that a SYN-ACK has caused, and sends it down the path.
func (c *talk) clone() []byte {
	c.t.Helper()

	frame := make([]byte, 2048)
	must.Eventually(c.t.(*testing.T), "a clone comes in", func() bool {
		n, err := unix.Read(c.clones, frame)
		if errors.Is(err, unix.EAGAIN) || err == nil && !bytes.HasPrefix(frame, backMAC) {
			return false
		}

		must.NoError(c.t, err)
		frame = frame[:n]
		return true
	})

	return c.pass(c.back, frame)
}

// atClient returns the segment of a frame that must be for the client.
func (c *talk) atClient(what string, frame []byte) tcpSegment {
	c.t.Helper()

	if frame == nil {
		c.t.Fatalf("%s: dropped (outcomes %v)", what, c.outcomes())
	}

	s, p := readSegment(c.t, frame)
	if p.from != c.request.to || p.to != c.request.from || !bytes.Equal(p.destination, routerMAC) {
		c.t.Fatalf("%s: %v goes from %v to %v at %v, and not to the client", what, s, p.from, p.to, p.destination)
	}

	return s
}

func (c *talk) clientGets(what string, frame []byte, want tcpSegment) {
	c.t.Helper()
	if got := c.atClient(what, frame); got.String() != want.String() {
		c.t.Errorf("%s: the client gets\n%v, want\n%v", what, got, want)
	}
}

func (c *talk) serverGets(what string, frame []byte, want tcpSegment) {
	c.t.Helper()

	if frame == nil {
		c.t.Fatalf("%s: dropped (outcomes %v)", what, c.outcomes())
	}

	got, p := readSegment(c.t, frame)
	if p.to != netip.AddrPortFrom(c.pool.back.server, serverPort) || !bytes.Equal(p.destination, serverMAC(2)) {
		c.t.Fatalf("%s: %v goes to %v at %v, and not to the server", what, got, p.to, p.destination)
	}

	c.reply = c.pool.back.reply(lvs.TCP).dnat(p.from)
	if got.String() != want.String() {
		c.t.Errorf("%s: the server gets\n%v, want\n%v", what, got, want)
	}
}

func (c *talk) noneGets(what string, frame []byte) {
	c.t.Helper()
	if frame != nil {
		s, p := readSegment(c.t, frame)
		c.t.Errorf("%s: %v goes to %v, want a drop", what, s, p.to)
	}
}

// state returns the state of the connection, or "none".
func (c *talk) state() string {
	c.t.Helper()

	found, err := c.table.connectionOf(Query{Protocol: lvs.TCP, From: c.request.from, To: c.request.to})
	must.NoError(c.t, err)
	if found == nil {
		return "none"
	}

	return lvs.StateName(lvs.TCP, found.State)
}

func (c *talk) wantsState(want string) {
	c.t.Helper()
	if got := c.state(); got != want {
		c.t.Errorf("the connection's state is %s, want %s", got, want)
	}
}

// The SYN of a client with all options, and the SYN-ACK of such a server.
var fullSYN = tcpSegment{flags: "S", seq: clientISN, window: 64240}.with(mss(1440), sackOK, stamps(clientClock, 0), nop, wscale(7))

func (c *talk) fullSYNACK() tcpSegment {
	return tcpSegment{flags: "SA", seq: serverISN, ack: c.firstSeq() + 1, window: 65160}.
		with(mss(1400), sackOK, stamps(serverClock, clientClock), nop, wscale(10))
}

// greet sends a SYN to the SYN proxy, notes the cookie and returns the SYN-ACK.
func (c *talk) greet(syn tcpSegment) tcpSegment {
	c.t.Helper()

	answer := c.atClient("SYN-ACK", c.fromClient(syn))
	c.cookie = answer.seq
	if data := answer.option(layers.TCPOptionKindTimestamps); data != nil {
		c.clock = binary.BigEndian.Uint32(data)
	}

	return answer
}

// thirdACK returns the ACK with which the client of fullSYN returns the cookie.
func (c *talk) thirdACK() tcpSegment {
	return tcpSegment{flags: "A", seq: clientISN + 1, ack: c.cookie + 1, window: 502}.with(nop, nop, stamps(clientClock, c.clock))
}

// ourSYN returns the SYN that the server of that client gets.
func (c *talk) ourSYN() tcpSegment {
	return tcpSegment{flags: "S", seq: c.firstSeq(), window: 502 << 7}.with(fullSYN.options...)
}

// ourACK returns the answer to fullSYNACK.
func (c *talk) ourACK() tcpSegment {
	return tcpSegment{flags: "A", seq: c.firstSeq() + 1, ack: 0, window: 502, data: c.header}.with(stamps(clientClock, serverClock))
}

// pend takes a connection through the SYN proxy until the server has its SYN.
func (c *talk) pend() {
	c.t.Helper()
	c.greet(fullSYN)
	c.serverGets("SYN", c.fromClient(c.thirdACK()), c.ourSYN())
}

// open takes it through both handshakes.
func (c *talk) open() {
	c.t.Helper()
	c.pend()
	c.serverGets("ACK", c.fromServer(c.fullSYNACK()), c.ourACK())
	c.clientGets("window update", c.clone(),
		tcpSegment{flags: "A", seq: c.cookie + 1, ack: clientISN + 1, window: 65160 >> 10 << 1}.with(stamps(c.clock, clientClock)))
}

// exchange sends data each way on an open connection of the SYN proxy.
func (c *talk) exchange() {
	c.t.Helper()

	for range 2 { // the second packet could take the short path
		c.clientGets("data",
			c.fromServer(tcpSegment{flags: "A", seq: 0, ack: clientISN + 1, window: 100, data: "hello"}.
				with(nop, nop, stamps(serverClock+9, clientClock), nop, nop, sack(20, 30))),
			tcpSegment{flags: "A", seq: c.cookie + 1, ack: clientISN + 1, window: 200, data: "hello"}.
				with(stamps(c.clock+9, clientClock), sack(20, 30)))

		c.serverGets("data",
			c.fromClient(tcpSegment{flags: "A", seq: clientISN + 1, ack: c.cookie + 6, window: 300, data: "GET"}.
				with(nop, nop, stamps(clientClock+1, c.clock+9), nop, nop, sack(c.cookie+101, c.cookie+201, c.cookie+51, c.cookie+61))),
			tcpSegment{flags: "A", seq: clientISN + 1, ack: 5, window: 300, data: "GET"}.
				with(stamps(clientClock+1, serverClock+9), sack(100, 200, 50, 60)))
	}
}
