package connsync

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"time"

	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
)

// receiveBuffer is the size of a socket's receive buffer in bytes, which absorbs datagrams while the table is busy. The
// kernel charges about 2 KB for each.
const receiveBuffer = 8 << 20

// A socket is a UDP socket that sends to a multicast group on one interface, or to a list of unicast peers.
type socket struct {
	*net.UDPConn
	iface *net.Interface // nil if not bound to an interface
	to    []netip.AddrPort
}

// openDaemon opens the socket of an IPVS sync daemon. A backup binds to the group's address, so it
// receives nothing else.
func openDaemon(d lvs.SyncDaemon) (*socket, error) {
	on, err := net.InterfaceByName(d.Interface)
	if err != nil {
		return nil, fmt.Errorf("interface %q: %w", d.Interface, err)
	}

	group := netip.AddrPortFrom(d.Group, d.Port)
	if d.Role == lvs.SyncBackup {
		return openSocket(on, group, []netip.AddrPort{group}, joinGroup)
	}

	return openSocket(on, anyAddress(d.Group, 0), []netip.AddrPort{group}, func(s *socket) error {
		return s.multicast(int(d.TTL))
	})
}

// anyAddress returns the wildcard address (0.0.0.0 or ::) of the given address's family, with the given port.
func anyAddress(as netip.Addr, port uint16) netip.AddrPort {
	if as.Is4() {
		return netip.AddrPortFrom(netip.IPv4Unspecified(), port)
	}
	return netip.AddrPortFrom(netip.IPv6Unspecified(), port)
}

func openSocket(on *net.Interface, own netip.AddrPort, to []netip.AddrPort, settings ...func(*socket) error) (*socket, error) {
	conn, err := listen(on, own)
	if err != nil {
		return nil, fmt.Errorf("listen at %s: %w", own, err)
	}

	s := &socket{conn, on, to}
	for _, set := range settings {
		if err := set(s); err != nil {
			conn.Close()
			return nil, fmt.Errorf("group %s on %s: %w", to[0].Addr(), on.Name, err)
		}
	}

	return s, nil
}

// listen opens a UDP socket bound to the given address, and to the interface unless that is nil. It
// avoids net.ListenUDP, which binds the wildcard address when given a multicast address.
func listen(on *net.Interface, own netip.AddrPort) (*net.UDPConn, error) {
	family := unix.AF_INET6
	at := unix.Sockaddr(&unix.SockaddrInet6{Port: int(own.Port()), Addr: own.Addr().As16()})
	if own.Addr().Is4() {
		family = unix.AF_INET
		at = &unix.SockaddrInet4{Port: int(own.Port()), Addr: own.Addr().As4()}
	}

	fd, err := unix.Socket(family, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return nil, os.NewSyscallError("socket", err)
	}

	file := os.NewFile(uintptr(fd), "sync")
	defer file.Close() // FilePacketConn duplicates the descriptor

	// This needs CAP_NET_ADMIN. Without it, we keep the default size.
	_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, receiveBuffer)
	if own.Addr().IsMulticast() { // multicast reaches every listener; unicast would reach only the last to bind
		err = os.NewSyscallError("setsockopt", unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1))
	}
	if family == unix.AF_INET6 {
		err = errors.Join(err, os.NewSyscallError("setsockopt", unix.SetsockoptInt(fd, unix.IPPROTO_IPV6, unix.IPV6_V6ONLY, 1)))
	}
	if on != nil {
		err = errors.Join(err, os.NewSyscallError("bind to "+on.Name, unix.BindToDevice(fd, on.Name)))
	}
	if err == nil {
		err = os.NewSyscallError("bind", unix.Bind(fd, at))
	}
	if err != nil {
		return nil, err
	}

	conn, err := net.FilePacketConn(file)
	if err != nil {
		return nil, err
	}

	return conn.(*net.UDPConn), nil
}

func joinGroup(s *socket) error {
	group := s.to[0].Addr()
	if group.Is6() {
		return ipv6.NewPacketConn(s).JoinGroup(s.iface, &net.UDPAddr{IP: group.AsSlice()})
	}
	return ipv4.NewPacketConn(s).JoinGroup(s.iface, &net.UDPAddr{IP: group.AsSlice()})
}

// multicast sends the socket's multicast through its interface with the given TTL, and turns loopback off.
func (s *socket) multicast(ttl int) error {
	if s.to[0].Addr().Is6() {
		p := ipv6.NewPacketConn(s)
		return errors.Join(p.SetMulticastInterface(s.iface), p.SetMulticastLoopback(false), p.SetMulticastHopLimit(ttl))
	}
	p := ipv4.NewPacketConn(s)
	return errors.Join(p.SetMulticastInterface(s.iface), p.SetMulticastLoopback(false), p.SetMulticastTTL(ttl))
}

// Send sends a datagram to the group, or to each unicast peer.
func (s *socket) Send(b []byte) error {
	var err error
	for _, to := range s.to {
		err = errors.Join(err, s.SendTo(b, to))
	}
	return err
}

// SendTo sends a datagram to one peer.
func (s *socket) SendTo(b []byte, to netip.AddrPort) error {
	_, err := s.WriteToUDPAddrPort(b, to)
	return err
}

// Receive waits up to one second for a datagram. It returns os.ErrDeadlineExceeded if none arrives,
// and net.ErrClosed after Close.
func (s *socket) Receive(b []byte) (int, netip.AddrPort, error) {
	if err := s.SetReadDeadline(time.Now().Add(time.Second)); err != nil {
		return 0, netip.AddrPort{}, err
	}
	return s.ReadFromUDPAddrPort(b)
}

// Pending reports whether a datagram waits in the socket.
func (s *socket) Pending() bool {
	size := 0
	if raw, err := s.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { size, _ = unix.IoctlGetInt(int(fd), unix.SIOCINQ) }) // Receive reports errors
	}
	return size > 0
}

// MaxPayload returns the largest UDP payload in bytes that fits both the interface's MTU and defaultMTU.
func (s *socket) MaxPayload() int {
	mtu := defaultMTU
	if s.iface != nil {
		mtu = min(mtu, s.iface.MTU)
	}
	return payloadSize(mtu, s.to[0].Addr())
}

func payloadSize(mtu int, to netip.Addr) int {
	if to.Is4() {
		return mtu - ip4Header - udpHeader
	}
	return mtu - ip6Header - udpHeader
}

// Check returns errInterfaceGone if the socket's interface was deleted or recreated. It looks in
// the socket's own network namespace.
func (s *socket) Check() error {
	if s.iface == nil {
		return nil
	}

	request, err := unix.NewIfreq(s.iface.Name)
	if err != nil {
		return err
	}

	raw, err := s.SyscallConn()
	if err != nil {
		return err
	}

	var failed error
	readIndex := func(fd uintptr) { failed = unix.IoctlIfreq(int(fd), unix.SIOCGIFINDEX, request) }
	if err := raw.Control(readIndex); err != nil {
		return err
	}

	if failed != nil || request.Uint32() != uint32(s.iface.Index) {
		return errInterfaceGone
	}

	return nil
}
