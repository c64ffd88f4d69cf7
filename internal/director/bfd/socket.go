package bfd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/netip"
	"time"

	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"
	"golang.org/x/sys/unix"
)

// The UDP destination ports of control packets.
const (
	Port         = 3784 // RFC 5881, Section 4
	MultihopPort = 4784 // RFC 5883, Section 5
)

const (
	firstPort       = 49152 // the range of source ports (RFC 5881, Section 4)
	lastPort        = 65535
	trafficClass    = 0xc0 // network control, so that a congested link doesn't look broken
	maxDatagramSize = 512
)

// A UDPListener implements Listener with a UDP socket.
type UDPListener struct{ conn *net.UDPConn }

// Listen opens a socket that receives control packets.
func Listen(ctx context.Context, at netip.AddrPort) (*UDPListener, error) {
	network := "udp4"
	isIPv6 := at.Addr().Is6()
	if isIPv6 {
		network = "udp6"
	}

	packets, err := new(net.ListenConfig).ListenPacket(ctx, network, at.String())
	if err != nil {
		return nil, err
	}

	conn := packets.(*net.UDPConn) // guaranteed for a UDP network
	if isIPv6 {
		err = ipv6.NewPacketConn(conn).SetControlMessage(ipv6.FlagHopLimit|ipv6.FlagDst, true)
	} else {
		err = ipv4.NewPacketConn(conn).SetControlMessage(ipv4.FlagTTL|ipv4.FlagDst, true)
	}
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}

	return &UDPListener{conn}, nil
}

// Receive waits for the next datagram. It returns net.ErrClosed after Close.
func (e *UDPListener) Receive() (*Datagram, error) {
	payload := make([]byte, maxDatagramSize)
	about := make([]byte, maxDatagramSize)
	n, m, _, from, err := e.conn.ReadMsgUDPAddrPort(payload, about)
	if err != nil {
		return nil, err
	}

	d := &Datagram{At: time.Now(), Source: from.Addr().Unmap(), TTL: -1, Payload: payload[:n]}
	var to net.IP
	if d.Source.Is6() {
		var c ipv6.ControlMessage
		err = c.Parse(about[:m])
		if err == nil {
			d.TTL = c.HopLimit
			to = c.Dst
		}
	} else {
		var c ipv4.ControlMessage
		err = c.Parse(about[:m])
		if err == nil {
			d.TTL = c.TTL
			to = c.Dst
		}
	}

	if err != nil {
		return nil, fmt.Errorf("a datagram's control messages: %w", err)
	}

	d.Destination, _ = netip.AddrFromSlice(to)
	d.Destination = d.Destination.Unmap()
	return d, nil
}

// Close closes the socket, and unblocks Receive.
func (e *UDPListener) Close() error { return e.conn.Close() }

// A udpSender sends to one neighbour, from a source port of its own.
type udpSender struct {
	*net.UDPConn
	to netip.AddrPort
}

func (m *udpSender) Write(b []byte) (int, error) { return m.WriteToUDPAddrPort(b, m.to) }

// Dial opens the socket that sends a session's packets. It is left unconnected, so that ICMP errors
// from a neighbour that isn't listening don't become send errors.
func Dial(s *Session) (io.WriteCloser, error) {
	network := "udp4"
	source := s.Source

	if s.Neighbour.Is6() {
		network = "udp6"
	}
	if !source.IsValid() {
		source = s.listenAddress().Addr()
	}

	conn, err := bindAny(network, source)
	if err != nil {
		return nil, err
	}

	if s.Neighbour.Is6() {
		p := ipv6.NewPacketConn(conn)
		err = errors.Join(p.SetHopLimit(s.TTL), p.SetTrafficClass(trafficClass))
	} else {
		p := ipv4.NewPacketConn(conn)
		err = errors.Join(p.SetTTL(s.TTL), p.SetTOS(trafficClass))
	}

	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}

	return &udpSender{conn, netip.AddrPortFrom(s.Neighbour, s.port())}, nil
}

// bindAny binds a UDP socket to a random free port between firstPort and lastPort.
func bindAny(network string, source netip.Addr) (conn *net.UDPConn, err error) {
	for range 100 {
		port := firstPort + rand.IntN(lastPort-firstPort+1)
		conn, err = net.ListenUDP(network, net.UDPAddrFromAddrPort(netip.AddrPortFrom(source, uint16(port))))
		if !errors.Is(err, unix.EADDRINUSE) {
			break
		}
	}

	if failed := (*net.OpError)(nil); errors.As(err, &failed) { // leave the random port out of the message
		return nil, fmt.Errorf("send from %s: %w", source, failed.Err)
	}

	return conn, err
}

func jitter() float64 { return rand.Float64() }
