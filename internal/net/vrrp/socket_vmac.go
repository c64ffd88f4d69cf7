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
func ListenVMAC(at SocketKey) (*VMACSocket, error) {
	conn, err := packet.Listen(at.device(), packet.Raw, 0, nil) // protocol 0 receives no frames
	if err != nil {
		return nil, fmt.Errorf("VRRP with use_vmac on %s: %w", at.Device, err)
	}
	return &VMACSocket{at.MAC, at.AH, conn}, nil
}

// Join does nothing, because the interface's ordinary socket receives the adverts.
func (w *VMACSocket) Join(netip.Addr) error { return nil }

// Send sends an advert to a multicast group. With AH, payload is the whole IP datagram.
func (w *VMACSocket) Send(payload []byte, source, to netip.Addr) error {
	group := groupMAC(to)
	frame, err := w.frame(payload, source, to, group)
	if err != nil {
		return err
	}

	_, err = w.conn.WriteTo(frame, &packet.Addr{HardwareAddr: group[:]})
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

func (w *VMACSocket) frame(payload []byte, source, to netip.Addr, group MAC) ([]byte, error) {
	if !to.IsMulticast() {
		return nil, fmt.Errorf("%s is no multicast address: unicast needs vmac_xmit_base", to)
	}

	b := append(append(make([]byte, 0, len(payload)+64), group[:]...), w.mac[:]...)
	switch {
	case to.Is6():
		b = append(b, 0x86, 0xdd, 0x60|trafficClass>>4, trafficClass<<4&0xff, 0, 0)
		b = binary.BigEndian.AppendUint16(b, uint16(len(payload)))
		b = append(b, Protocol, maxTTL)
		b = append(append(b, source.AsSlice()...), to.AsSlice()...)
		return append(b, payload...), nil
	case !w.ah:
		header := ipv4Header(Protocol, len(payload), 0, source, to)
		payload = append(header, payload...)
	}

	b = append(b, 0x08, 0x00)
	at := len(b)
	b = append(b, payload...)
	binary.BigEndian.PutUint16(b[at+10:], checksum(b[at:at+ipHeaderSize], 0))

	return b, nil
}

// ipv4Header returns the IPv4 header for an advert of the given length, with a zero checksum.
func ipv4Header(protocol byte, length int, id uint16, source, to netip.Addr) []byte {
	b := make([]byte, ipHeaderSize, ipHeaderSize+length)
	b[0] = 0x45
	b[1] = trafficClass
	b[8] = maxTTL
	b[9] = protocol
	binary.BigEndian.PutUint16(b[2:], uint16(cap(b)))
	binary.BigEndian.PutUint16(b[4:], id)
	copy(b[12:], source.AsSlice())
	copy(b[16:], to.AsSlice())

	return b
}

// Receive blocks until Close, and never returns a datagram.
func (w *VMACSocket) Receive() (*Datagram, error) {
	_, _, err := w.conn.ReadFrom(make([]byte, 1))
	if err == nil {
		err = net.ErrClosed
	}
	return nil, err
}

// Close closes the socket, and unblocks Receive.
func (w *VMACSocket) Close() error { return w.conn.Close() }
