package vrrp

import (
	"encoding/binary"
	"fmt"
	"net"
	"net/netip"

	"github.com/mdlayher/packet"
)

// A VMACSocket sends adverts from a virtual router's MAC address (RFC 9568, Section 7.3), so that
// switches learn where that address is. It works without the VMAC interface, and receives nothing.
type VMACSocket struct {
	mac  MAC
	ah   bool
	conn *packet.Conn
}

// MAC is an Ethernet address. The zero value means none.
type MAC [6]byte

// ListenVMAC opens a VMACSocket on an interface.
func ListenVMAC(key SocketKey) (*VMACSocket, error) {
	conn, err := packet.Listen(key.device(), packet.Raw, 0, nil) // protocol 0 receives no frames
	if err != nil {
		return nil, fmt.Errorf("VRRP with use_vmac on %s: %w", key.Device, err)
	}
	return &VMACSocket{key.MAC, key.AH, conn}, nil
}

// Join does nothing, because the interface's ordinary socket receives the adverts.
func (s *VMACSocket) Join(netip.Addr) error { return nil }

// Send sends an advert to a multicast group. With AH, payload is the whole IP datagram.
func (s *VMACSocket) Send(payload []byte, source, to netip.Addr) error {
	group := groupMAC(to)
	frame, err := s.frame(payload, source, to, group)
	if err != nil {
		return err
	}

	_, err = s.conn.WriteTo(frame, &packet.Addr{HardwareAddr: group[:]})
	return err
}

// groupMAC returns the Ethernet address of a multicast group (RFC 1112, Section 6.4; RFC 2464, Section 7).
func groupMAC(to netip.Addr) MAC {
	if to.Is4() {
		a := to.As4()
		return MAC{0x01, 0, 0x5e, a[1] & 0x7f, a[2], a[3]}
	}

	a := to.As16()
	return MAC{0x33, 0x33, a[12], a[13], a[14], a[15]}
}

// The EtherTypes of an advert's frame.
const (
	etherTypeIPv4 = 0x0800
	etherTypeIPv6 = 0x86dd
)

// frame returns the Ethernet frame that carries payload to a multicast group.
func (s *VMACSocket) frame(payload []byte, source, to netip.Addr, group MAC) ([]byte, error) {
	if !to.IsMulticast() {
		return nil, fmt.Errorf("%s is no multicast address: unicast needs vmac_xmit_base", to)
	}

	b := make([]byte, 0, len(payload)+64)
	b = append(b, group[:]...)
	b = append(b, s.mac[:]...)

	if to.Is6() {
		b = binary.BigEndian.AppendUint16(b, etherTypeIPv6)
		b = append(b, 0x60|trafficClass>>4, trafficClass<<4&0xff, 0, 0) // version, traffic class, flow label
		b = binary.BigEndian.AppendUint16(b, uint16(len(payload)))
		b = append(b, Protocol, maxTTL)
		b = append(b, source.AsSlice()...)
		b = append(b, to.AsSlice()...)

		return append(b, payload...), nil
	}

	// With AH, the payload already has its IP header.
	if !s.ah {
		header := ipv4Header(Protocol, len(payload), 0, source, to)
		payload = append(header, payload...)
	}

	b = binary.BigEndian.AppendUint16(b, etherTypeIPv4)
	start := len(b)
	b = append(b, payload...)

	// The kernel computes no IP checksum for a packet socket.
	header := b[start : start+ipHeaderSize]
	binary.BigEndian.PutUint16(header[ipChecksumOffset:], checksum(header, 0))

	return b, nil
}

// ipv4Header returns the IPv4 header for an advert of the given length, with a zero checksum.
func ipv4Header(protocol byte, length int, id uint16, source, to netip.Addr) []byte {
	b := make([]byte, ipHeaderSize, ipHeaderSize+length)
	b[0] = ipVersionAndLength
	b[1] = trafficClass
	binary.BigEndian.PutUint16(b[2:], uint16(ipHeaderSize+length))
	binary.BigEndian.PutUint16(b[4:], id)
	b[ttlOffset] = maxTTL
	b[9] = protocol
	copy(b[12:], source.AsSlice())
	copy(b[16:], to.AsSlice())

	return b
}

// Receive blocks until Close, and never returns a datagram.
func (s *VMACSocket) Receive() (*Datagram, error) {
	_, _, err := s.conn.ReadFrom(make([]byte, 1))
	if err == nil {
		err = net.ErrClosed
	}
	return nil, err
}

// Close closes the socket, and unblocks Receive.
func (s *VMACSocket) Close() error { return s.conn.Close() }
