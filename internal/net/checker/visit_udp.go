package checker

import (
	"context"
	"fmt"
	"net"
	"net/netip"
)

// longestDatagram is the most that a visit sends or compares, in bytes. It fits into a packet on any link of IPv6.
const longestDatagram = 1200

func (v *Visit) compileDatagram() error {
	if d := v.Datagram; d != nil && max(len(d.Payload), len(d.Reply), len(d.ReplyMask)) > longestDatagram {
		return fmt.Errorf("expected at most %d bytes in payload and require_reply", longestDatagram)
	}
	return nil
}

// RunUDP sends the request to an address, from a socket that is not connected, and that the caller closes. It returns
// the socket's error if no reply has arrived.
func (v *Visit) RunUDP(ctx context.Context, socket net.PacketConn, to netip.AddrPort) (Progress, error) {
	replies := &replyConn{PacketConn: socket, to: to}
	wire := &visitConn{Conn: replies, timeout: v.Timeout, ended: ctx.Err}

	var p Progress
	if v.Scheme() == SchemeDNS {
		p = judge(v.question().query(wire))
	} else {
		p = v.exchange(wire)
	}

	switch {
	case !replies.from.IsValid():
		return Progress{}, wire.err
	case p.Stage == "": // no reply was a response to our query
		p.Stage = Garbled
	case replies.from != to.Addr():
		p = Progress{Stage: WrongSource, ReplyFrom: replies.from}
	}

	p.Bytes = wire.received
	return p, nil
}

// exchange sends the payload, and judges the reply. Silence proves nothing about the way to the server, so a visit always
// needs a reply.
func (v *Visit) exchange(wire *visitConn) Progress {
	settings := v.Datagram
	if settings == nil {
		settings = &UDP{}
	}

	reply, err := settings.exchange(wire)
	switch {
	case err != nil:
		return Progress{}
	case settings.verify(reply) != nil:
		return Progress{Stage: WrongText}
	}

	return Progress{Stage: Passed}
}

// A replyConn exchanges datagrams with one port. Unlike a connected socket, it also takes the replies that come from that
// port of another address. A real server sends such replies if its program listens on all addresses.
type replyConn struct {
	net.PacketConn
	to   netip.AddrPort
	from netip.Addr // the source of the last reply
}

func (c *replyConn) Read(b []byte) (int, error) {
	for {
		n, from, err := c.ReadFrom(b)
		if err != nil {
			return 0, err
		}

		if source, ok := from.(*net.UDPAddr); ok && source.AddrPort().Port() == c.to.Port() {
			c.from = source.AddrPort().Addr().Unmap().WithZone("")
			return n, nil
		}
	}
}

func (c *replyConn) Write(b []byte) (int, error) { return c.WriteTo(b, c.RemoteAddr()) }

func (c *replyConn) RemoteAddr() net.Addr { return net.UDPAddrFromAddrPort(c.to) }
