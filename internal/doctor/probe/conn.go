package probe

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"time"

	"github.com/gopacket/gopacket"
	"github.com/gopacket/gopacket/layers"
	"golang.org/x/sys/unix"
)

// ErrLooped is returned by Conn.Handshake and UDPConn.ReadFrom if our own packet has come back to this host.
var ErrLooped = errors.New("the request came back")

const (
	window      = 0xffff
	repeatAfter = time.Second            // RFC 6298, Section 2.1
	linger      = 200 * time.Millisecond // for the server's FIN
)

// A Conn is a TCP connection through a chosen next hop. It works where a kernel's socket doesn't: to an address that
// the host has too, or through a router to a neighbour. It is not safe for concurrent use, and has one deadline.
type Conn struct {
	stream
	from, to netip.AddrPort
	socket   *portSocket
	muted    int
	deadline time.Time
	repeatAt time.Time
	buffer   []byte
}

// NewConn reserves a port, and sends nothing. mtu is the link's MTU.
func NewConn(link, mtu int, nextHop MAC, from netip.Addr, to netip.AddrPort) (*Conn, error) {
	muted, err := mute(netip.AddrPortFrom(from, 0), to)
	if err != nil {
		return nil, fmt.Errorf("reserve a port: %w", err)
	}

	c := &Conn{from: netip.AddrPortFrom(from, PortOf(muted)), to: to, muted: muted, buffer: make([]byte, 2*window)}
	c.socket, err = openPortSocket(link, nextHop, unix.IPPROTO_TCP, c.from)
	if err != nil {
		return nil, errors.Join(err, unix.Close(muted))
	}

	c.first = rand.Uint32()
	c.ourMSS = uint16(min(mtu, window) - ipHeaderLength(from) - 20)

	c.send = func(t *layers.TCP, data []byte) {
		ip := ipHeader(from, to.Addr(), layers.IPProtocolTCP)
		t.SrcPort = layers.TCPPort(c.from.Port())
		t.DstPort = layers.TCPPort(to.Port())
		t.Window = window
		_ = t.SetNetworkLayerForChecksum(ip)                        // fails only for a layer that is not IP
		_ = c.socket.send(serialize(ip, t, gopacket.Payload(data))) // like any lost packet
	}

	return c, nil
}

// PortOf returns the port that a socket is bound to, or 0.
func PortOf(fd int) uint16 {
	switch bound, _ := unix.Getsockname(fd); bound := bound.(type) {
	case *unix.SockaddrInet4:
		return uint16(bound.Port)
	case *unix.SockaddrInet6:
		return uint16(bound.Port)
	}

	return 0
}

// Handshake opens the connection. Errors: ErrLooped, syscall.ECONNREFUSED, os.ErrDeadlineExceeded.
func (c *Conn) Handshake(timeout time.Duration) error {
	c.deadline = time.Now().Add(timeout)
	return c.await(func() bool { return c.open })
}

// await handles packets, and repeats ours, until done returns true.
func (c *Conn) await(done func() bool) error {
	for !done() {
		now := time.Now()
		switch {
		case c.err != nil:
			return c.err
		case !now.Before(c.deadline):
			return os.ErrDeadlineExceeded
		case !now.Before(c.repeatAt):
			c.repeat()
			c.repeatAt = now.Add(repeatAfter)
		}

		if err := c.socket.SetReadDeadline(now.Add(min(c.deadline.Sub(now), c.repeatAt.Sub(now)))); err != nil {
			return err
		}

		if n, err := c.socket.Read(c.buffer); err == nil {
			c.handle(c.buffer[:n])
		} else if !errors.Is(err, os.ErrDeadlineExceeded) {
			return err
		}
	}

	return nil
}

// handle passes a packet of this connection to the stream. It can't verify checksums, which virtual
// links leave unfinished.
func (c *Conn) handle(packet []byte) {
	first := layers.LayerTypeIPv4
	if c.from.Addr().Is6() {
		first = layers.LayerTypeIPv6
	}

	p, _ := parseIP(packet)
	t, ok := gopacket.NewPacket(packet, first, gopacket.DecodeOptions{Lazy: true, NoCopy: true}).Layer(layers.LayerTypeTCP).(*layers.TCP)
	if !ok {
		return
	}

	from := netip.AddrPortFrom(p.from, uint16(t.SrcPort))
	to := netip.AddrPortFrom(p.to, uint16(t.DstPort))
	switch {
	case from == c.to && to == c.from:
		c.take(t)
	case from == c.from && to == c.to && !c.open:
		c.err = ErrLooped
	}
}

func (c *Conn) Read(b []byte) (int, error) {
	if err := c.await(func() bool { return len(c.received) > 0 }); err != nil {
		return 0, err
	}
	n := copy(b, c.received)
	c.received = c.received[n:]
	return n, nil
}

// Write sends at once. Only Read repeats what gets lost.
func (c *Conn) Write(b []byte) (int, error) {
	c.write(b)
	return len(b), nil
}

// Close waits briefly for the server to close, and ends the connection.
func (c *Conn) Close() error {
	c.deadline = time.Now().Add(linger)
	_ = c.await(func() bool { return !c.open }) // end looks at what has happened
	c.end()
	return errors.Join(c.socket.Close(), unix.Close(c.muted))
}

// LocalAddr implements net.Conn.
func (c *Conn) LocalAddr() net.Addr { return net.TCPAddrFromAddrPort(c.from) }

// RemoteAddr implements net.Conn.
func (c *Conn) RemoteAddr() net.Addr { return net.TCPAddrFromAddrPort(c.to) }

// SetDeadline implements net.Conn.
func (c *Conn) SetDeadline(t time.Time) error {
	c.deadline = t
	return nil
}

// SetReadDeadline implements net.Conn.
func (c *Conn) SetReadDeadline(t time.Time) error { return c.SetDeadline(t) }

// SetWriteDeadline does nothing, because Write never waits.
func (c *Conn) SetWriteDeadline(time.Time) error { return nil }
