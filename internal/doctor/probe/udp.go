package probe

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"time"

	"github.com/gopacket/gopacket"
	"github.com/gopacket/gopacket/layers"
	"golang.org/x/sys/unix"
)

// A UDPConn is for UDP what a Conn is for TCP: it sends through a chosen next hop, also to an address that the host has too.
// It implements net.PacketConn. It sees no ICMP errors, and no datagram that arrives in fragments.
type UDPConn struct {
	own      netip.AddrPort
	reserved *net.UDPConn // holds the port, so that the host answers no reply with an ICMP error
	socket   *portSocket
	buffer   []byte
}

// NewUDPConn reserves a port, and sends nothing.
func NewUDPConn(link int, nextHop MAC, from netip.Addr) (*UDPConn, error) {
	reserved, err := net.ListenUDP("udp", net.UDPAddrFromAddrPort(netip.AddrPortFrom(from, 0)))
	if err != nil {
		return nil, fmt.Errorf("reserve a port: %w", err)
	}

	own := netip.AddrPortFrom(from, reserved.LocalAddr().(*net.UDPAddr).AddrPort().Port())
	socket, err := openPortSocket(link, nextHop, unix.IPPROTO_UDP, own)
	if err != nil {
		return nil, errors.Join(err, reserved.Close())
	}

	return &UDPConn{own: own, reserved: reserved, socket: socket, buffer: make([]byte, 2*window)}, nil
}

// WriteTo sends a datagram, which must fit into one packet.
func (c *UDPConn) WriteTo(b []byte, address net.Addr) (int, error) {
	to := address.(*net.UDPAddr).AddrPort()
	ip := ipHeader(c.own.Addr(), to.Addr().Unmap(), layers.IPProtocolUDP)
	udp := &layers.UDP{SrcPort: layers.UDPPort(c.own.Port()), DstPort: layers.UDPPort(to.Port())}
	_ = udp.SetNetworkLayerForChecksum(ip) // fails only for a layer that is not IP

	if err := c.socket.send(serialize(ip, udp, gopacket.Payload(b))); err != nil {
		return 0, err
	}

	return len(b), nil
}

// ReadFrom returns the next datagram to our port. Errors: ErrLooped, os.ErrDeadlineExceeded.
func (c *UDPConn) ReadFrom(b []byte) (int, net.Addr, error) {
	for {
		n, err := c.socket.Read(c.buffer)
		if err != nil {
			return 0, nil, err
		}

		ip, _ := parseIP(c.buffer[:n])
		var udp layers.UDP
		if udp.DecodeFromBytes(ip.payload, gopacket.NilDecodeFeedback) != nil {
			continue
		}

		from := netip.AddrPortFrom(ip.from, uint16(udp.SrcPort))
		to := netip.AddrPortFrom(ip.to, uint16(udp.DstPort))
		whole := int(udp.Length) <= len(ip.payload)
		switch {
		case from == c.own:
			return 0, nil, ErrLooped
		case to == c.own && whole:
			return copy(b, udp.Payload), net.UDPAddrFromAddrPort(from), nil
		}
	}
}

// Close releases the port.
func (c *UDPConn) Close() error { return errors.Join(c.socket.Close(), c.reserved.Close()) }

// LocalAddr implements net.PacketConn.
func (c *UDPConn) LocalAddr() net.Addr { return net.UDPAddrFromAddrPort(c.own) }

// SetDeadline implements net.PacketConn.
func (c *UDPConn) SetDeadline(t time.Time) error { return c.SetReadDeadline(t) }

// SetReadDeadline implements net.PacketConn.
func (c *UDPConn) SetReadDeadline(t time.Time) error { return c.socket.SetReadDeadline(t) }

// SetWriteDeadline does nothing, because WriteTo never waits.
func (c *UDPConn) SetWriteDeadline(time.Time) error { return nil }
