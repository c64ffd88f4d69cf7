package vrrp

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strings"
	"syscall"
	"time"

	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"
	"golang.org/x/sys/unix"
)

// A Socket sends and receives the adverts of all virtual routers of one address family on one interface.
type Socket struct {
	device *net.Interface
	v4     *ipv4.PacketConn // exactly one of v4 and v6 is set
	v6     *ipv6.PacketConn
	close  func() error
}

const (
	// trafficClass is network control (RFC 791), which keepalived sends too.
	trafficClass = 0xc0

	// maxDatagramSize has room for an advert with 255 IPv4 addresses, which has 1,036 bytes. A longer datagram is
	// truncated, and so refused.
	maxDatagramSize = 2048
)

// Listen opens a raw VRRP socket on an interface, for IPv4 or IPv6. It joins no multicast group.
func Listen(ctx context.Context, key SocketKey) (_ *Socket, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("VRRP on %s: %w", key.where(), err)
		}
	}()

	network := fmt.Sprintf("ip4:%d", Protocol)
	wildcard := "0.0.0.0"
	if key.IPv6 {
		network = fmt.Sprintf("ip6:%d", Protocol)
		wildcard = "::"
	}

	device, conn, err := listenOn(ctx, key, network, wildcard)
	if err != nil {
		return nil, err
	}

	s := &Socket{device: device, close: conn.Close}
	ttl := cmp.Or(key.TTL, maxTTL)

	if key.IPv6 {
		s.v6 = ipv6.NewPacketConn(conn)
		err = errors.Join(
			s.v6.SetControlMessage(ipv6.FlagHopLimit|ipv6.FlagDst|ipv6.FlagSrc, true),
			s.v6.SetMulticastInterface(device),
			s.v6.SetMulticastLoopback(false),
			s.v6.SetMulticastHopLimit(maxTTL),
			s.v6.SetHopLimit(ttl),
			s.v6.SetTrafficClass(trafficClass),
		)
	} else {
		s.v4 = ipv4.NewPacketConn(conn)
		err = errors.Join(
			s.v4.SetControlMessage(ipv4.FlagTTL|ipv4.FlagDst|ipv4.FlagSrc, true),
			s.v4.SetMulticastInterface(device),
			s.v4.SetMulticastLoopback(false),
			s.v4.SetMulticastTTL(maxTTL),
			s.v4.SetTTL(ttl),
			s.v4.SetTOS(trafficClass),
		)
	}
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}

	return s, nil
}

// device returns the socket's interface as a net.Interface with only its index and name set. It
// avoids net.InterfaceByName, which would list all of the host's interfaces for each socket.
func (k SocketKey) device() *net.Interface { return &net.Interface{Index: k.Index, Name: k.Device} }

func (k SocketKey) where() string { return cmp.Or(k.Device, "all interfaces") }

// listenOn opens a raw socket bound to one interface. The socket may send from an address that this
// host doesn't have, as keepalived does with mcast_src_ip. Otherwise a MASTER with such a source
// could send no adverts, and its backups would become MASTER too.
func listenOn(ctx context.Context, key SocketKey, network, address string) (*net.Interface, net.PacketConn, error) {
	level, transparent := unix.SOL_IP, unix.IP_TRANSPARENT
	if strings.HasPrefix(network, "ip6") {
		level = unix.SOL_IPV6
		transparent = unix.IPV6_TRANSPARENT
	}

	bound := net.ListenConfig{Control: func(_, _ string, raw syscall.RawConn) error {
		var optionErr error
		err := raw.Control(func(fd uintptr) {
			optionErr = errors.Join(
				os.NewSyscallError("SO_BINDTODEVICE", unix.BindToDevice(int(fd), key.Device)),
				os.NewSyscallError("IP_TRANSPARENT", unix.SetsockoptInt(int(fd), level, transparent, 1)),
			)
		})

		return errors.Join(err, optionErr)
	}}

	conn, err := bound.ListenPacket(ctx, network, address)
	return key.device(), conn, err
}

// Join joins a multicast group. Joining twice is not an error.
func (s *Socket) Join(group netip.Addr) error {
	to := &net.IPAddr{IP: group.AsSlice()}

	var err error
	if s.v6 != nil {
		err = s.v6.JoinGroup(s.device, to)
	} else {
		err = s.v4.JoinGroup(s.device, to)
	}
	if errors.Is(err, unix.EADDRINUSE) {
		return nil
	}

	return err
}

// Send sends an advert on the interface, with the given source address.
func (s *Socket) Send(payload []byte, source, to netip.Addr) error {
	address := &net.IPAddr{IP: to.AsSlice()}
	if s.v6 != nil {
		_, err := s.v6.WriteTo(payload, &ipv6.ControlMessage{Src: source.AsSlice(), IfIndex: s.device.Index}, address)
		return err
	}

	_, err := s.v4.WriteTo(payload, &ipv4.ControlMessage{Src: source.AsSlice(), IfIndex: s.device.Index}, address)
	return err
}

// Receive waits for the next datagram. It returns net.ErrClosed after Close.
func (s *Socket) Receive() (*Datagram, error) {
	buffer := make([]byte, maxDatagramSize)
	d := &Datagram{TTL: -1}

	var (
		n           int
		from        net.Addr
		destination net.IP
		err         error
	)
	if s.v6 != nil {
		var control *ipv6.ControlMessage
		n, control, from, err = s.v6.ReadFrom(buffer)
		if err == nil && control != nil {
			d.TTL = control.HopLimit
			destination = control.Dst
		}
	} else {
		var control *ipv4.ControlMessage
		n, control, from, err = s.v4.ReadFrom(buffer)
		if err == nil && control != nil {
			d.TTL = control.TTL
			destination = control.Dst
		}
	}
	if err != nil {
		return nil, err
	}

	d.At = time.Now()

	// Drop the zone of a link-local source.
	host, _, _ := strings.Cut(from.String(), "%")
	source, err := netip.ParseAddr(host)
	if err != nil {
		return nil, fmt.Errorf("a datagram from %q: %w", host, err)
	}

	d.Source = source.Unmap()
	d.Destination, _ = netip.AddrFromSlice(destination)
	d.Destination = d.Destination.Unmap()
	d.Payload = buffer[:n]

	return d, nil
}

// Close closes the socket, and unblocks Receive.
func (s *Socket) Close() error { return s.close() }
