// Package probe sends single packets to real servers, the way that a director forwards them, and
// collects the answers. It uses packet sockets (packet(7)), so a probe passes no load balancer and
// no netfilter chain on its way out, and adds no connection, route or neighbour to the host. It
// needs CAP_NET_RAW.
package probe

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// A MAC is an Ethernet address. The zero value stands for none.
type MAC [6]byte

func (m MAC) String() string { return net.HardwareAddr(m[:]).String() }

// A Link is an interface of the host. Its MAC is zero if it has no link-layer header, as with WireGuard.
type Link struct {
	Index int
	MAC   MAC
}

// A Session holds the sockets for probes. It is not safe for concurrent use.
type Session struct {
	sockets  []int    // for the first or for all of etherTypes
	epoll    *os.File // of the sockets
	reserved int      // the TCP socket that owns port
	port     uint16   // 0: none
}

// A socket for one EtherType, unlike a tap, never sees the packets that Drover's data path forwards.
var etherTypes = []uint16{unix.ETH_P_ARP, unix.ETH_P_IP, unix.ETH_P_IPV6}

// Open opens a session in the calling thread's network namespace. With arpOnly, it can only resolve IPv4 addresses.
func Open(arpOnly bool) (*Session, error) {
	epoll, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("create an epoll instance: %w", err)
	}

	err = unix.SetNonblock(epoll, true) // so that Go's poller waits for it, and no thread does
	s := &Session{epoll: os.NewFile(uintptr(epoll), "epoll")}
	types := etherTypes[:1]
	if !arpOnly && err == nil {
		types = etherTypes
		s.reserved, s.port, err = reservePort()
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("reserve a port: %w", err), s.Close())
	}

	for _, etherType := range types {
		fd, err := listen(etherType, s.port)
		if err == nil {
			s.sockets = append(s.sockets, fd)
			err = unix.EpollCtl(epoll, unix.EPOLL_CTL_ADD, fd, &unix.EpollEvent{Events: unix.EPOLLIN})
		}
		if err != nil {
			return nil, errors.Join(fmt.Errorf("open a packet socket: %w", err), s.Close())
		}
	}

	return s, nil
}

// Close closes the sockets.
func (s *Session) Close() error {
	err := s.epoll.Close()
	if s.port != 0 {
		err = errors.Join(err, unix.Close(s.reserved))
	}

	for _, socket := range s.sockets {
		err = errors.Join(err, unix.Close(socket))
	}

	return err
}

// Discard drops the frames that have arrived since the last probe, so that none is taken for an answer to the next.
func (s *Session) Discard() {
	for round, n := 0, mostFrames; round < mostFrames && n == mostFrames; round++ {
		n = 0
		s.drain(func(frame) { n++ })
	}
}

// Port returns the source port of the session's SYNs.
func (s *Session) Port() uint16 { return s.port }

// A frame is a packet without its link-layer header.
type frame struct {
	link      int
	peer      MAC // the receiver of a frame that we send, or the sender of one that we receive
	etherType uint16
	data      []byte
}

func etherTypeOf(a netip.Addr) uint16 {
	if a.Is4() {
		return unix.ETH_P_IP
	}
	return unix.ETH_P_IPV6
}

func (s *Session) send(f frame) error {
	to := &unix.SockaddrLinklayer{Ifindex: f.link, Protocol: networkOrder(f.etherType), Halen: uint8(len(f.peer))}
	copy(to.Addr[:], f.peer[:])
	return unix.Sendto(s.sockets[0], f.data, 0, to)
}

// mostFrames limits what one call of drain reads from a socket, so that a flood can't hold it.
const mostFrames = 256

// drain passes the frames that have arrived to handle, which must not keep their data.
func (s *Session) drain(handle func(frame)) {
	var buffer [snapLength]byte
	for i, socket := range s.sockets {
		for range mostFrames {
			n, from, err := unix.Recvfrom(socket, buffer[:], 0)
			if err != nil {
				break
			}

			if at, ok := from.(*unix.SockaddrLinklayer); ok && at.Pkttype != unix.PACKET_OTHERHOST {
				handle(frame{at.Ifindex, MAC(at.Addr[:6]), etherTypes[i], buffer[:n]})
			}
		}
	}
}

// receive passes arriving frames to handle, until done returns true or the timeout is over.
func (s *Session) receive(ctx context.Context, timeout time.Duration, handle func(frame), done func() bool) {
	conn, err := s.epoll.SyscallConn()
	if err != nil || s.epoll.SetReadDeadline(time.Now().Add(timeout)) != nil {
		return // the session is closed
	}
	defer context.AfterFunc(ctx, func() { _ = s.epoll.SetReadDeadline(time.Now()) })()

	finished := func(uintptr) bool {
		s.drain(handle)
		return done()
	}
	if conn.Read(finished) != nil {
		s.drain(handle) // on a busy host the deadline may pass before we see an answer
	}
}
