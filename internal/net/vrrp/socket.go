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
	trafficClass    = 0xc0 // network control (RFC 791), as keepalived sends
	maxDatagramSize = 2048 // an advert with 255 IPv4 addresses has 1,036 bytes; a longer one is truncated, and so refused
)

// Listen opens a raw VRRP socket on an interface, for IPv4 or IPv6. It joins no multicast group.
func Listen(ctx context.Context, at SocketKey) (_ *Socket, err error) {
	isIPv6 := at.IPv6
	ttl := cmp.Or(at.TTL, maxTTL)
	defer func() {
		if err != nil {
			err = fmt.Errorf("VRRP on %s: %w", at.where(), err)
		}
	}()

	network := fmt.Sprintf("ip4:%d", Protocol)
	any := "0.0.0.0"
	if isIPv6 {
		network = fmt.Sprintf("ip6:%d", Protocol)
		any = "::"
	}

	on, conn, err := listenOn(ctx, at, network, any)
	if err != nil {
		return nil, err
	}

	w := &Socket{device: on, close: conn.Close}
	if isIPv6 {
		w.v6 = ipv6.NewPacketConn(conn)
		err = errors.Join(w.v6.SetControlMessage(ipv6.FlagHopLimit|ipv6.FlagDst|ipv6.FlagSrc, true), w.v6.SetMulticastInterface(on),
			w.v6.SetMulticastLoopback(false), w.v6.SetMulticastHopLimit(maxTTL), w.v6.SetHopLimit(ttl), w.v6.SetTrafficClass(trafficClass))
	} else {
		w.v4 = ipv4.NewPacketConn(conn)
		err = errors.Join(w.v4.SetControlMessage(ipv4.FlagTTL|ipv4.FlagDst|ipv4.FlagSrc, true), w.v4.SetMulticastInterface(on),
			w.v4.SetMulticastLoopback(false), w.v4.SetMulticastTTL(maxTTL), w.v4.SetTTL(ttl), w.v4.SetTOS(trafficClass))
	}

	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}

	return w, nil
}

// device returns the socket's interface as a net.Interface with only its index and name set. It
// avoids net.InterfaceByName, which would list all of the host's interfaces for each socket.
func (k SocketKey) device() *net.Interface { return &net.Interface{Index: k.Index, Name: k.Device} }

func (k SocketKey) where() string { return cmp.Or(k.Device, "all interfaces") }

// listenOn opens a raw socket bound to one interface. The socket may send from an address that this
// host doesn't have, as keepalived does with mcast_src_ip. Otherwise a MASTER with such a source
// could send no adverts, and its backups would become MASTER too.
func listenOn(ctx context.Context, at SocketKey, network, address string) (*net.Interface, net.PacketConn, error) {
	bound := net.ListenConfig{Control: func(_, _ string, raw syscall.RawConn) error {
		var failed error
		level, transparent := unix.SOL_IP, unix.IP_TRANSPARENT
		if strings.HasPrefix(network, "ip6") {
			level = unix.SOL_IPV6
			transparent = unix.IPV6_TRANSPARENT
		}

		err := raw.Control(func(fd uintptr) {
			failed = errors.Join(os.NewSyscallError("SO_BINDTODEVICE", unix.BindToDevice(int(fd), at.Device)),
				os.NewSyscallError("IP_TRANSPARENT", unix.SetsockoptInt(int(fd), level, transparent, 1)))
		})

		return errors.Join(err, failed)
	}}

	conn, err := bound.ListenPacket(ctx, network, address)
	return at.device(), conn, err
}

// Join joins a multicast group. Joining twice is not an error.
func (w *Socket) Join(group netip.Addr) error {
	to := &net.IPAddr{IP: group.AsSlice()}
	var err error
	if w.v6 != nil {
		err = w.v6.JoinGroup(w.device, to)
	} else {
		err = w.v4.JoinGroup(w.device, to)
	}
	if errors.Is(err, unix.EADDRINUSE) {
		return nil
	}

	return err
}

// Send sends an advert on the interface, with the given source address.
func (w *Socket) Send(payload []byte, source, to netip.Addr) error {
	address := &net.IPAddr{IP: to.AsSlice()}
	if w.v6 != nil {
		_, err := w.v6.WriteTo(payload, &ipv6.ControlMessage{Src: source.AsSlice(), IfIndex: w.device.Index}, address)
		return err
	}

	_, err := w.v4.WriteTo(payload, &ipv4.ControlMessage{Src: source.AsSlice(), IfIndex: w.device.Index}, address)
	return err
}

// Receive waits for the next datagram. It returns net.ErrClosed after Close.
func (w *Socket) Receive() (*Datagram, error) {
	buffer := make([]byte, maxDatagramSize)
	d := &Datagram{TTL: -1}

	var n int
	var from net.Addr
	var destination net.IP
	var err error
	if w.v6 != nil {
		var about *ipv6.ControlMessage
		n, about, from, err = w.v6.ReadFrom(buffer)
		if err == nil && about != nil {
			d.TTL = about.HopLimit
			destination = about.Dst
		}
	} else {
		var about *ipv4.ControlMessage
		n, about, from, err = w.v4.ReadFrom(buffer)
		if err == nil && about != nil {
			d.TTL = about.TTL
			destination = about.Dst
		}
	}

	if err != nil {
		return nil, err
	}

	d.At = time.Now()

	host, _, _ := strings.Cut(from.String(), "%")
	if d.Source, err = netip.ParseAddr(host); err != nil {
		return nil, fmt.Errorf("a datagram from %q: %w", host, err)
	}

	d.Destination, _ = netip.AddrFromSlice(destination)
	d.Source = d.Source.Unmap()
	d.Destination = d.Destination.Unmap()
	d.Payload = buffer[:n]

	return d, nil
}

// Close closes the socket, and unblocks Receive.
func (w *Socket) Close() error { return w.close() }
