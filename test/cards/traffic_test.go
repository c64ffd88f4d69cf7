//go:build kernel61

package cards

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/devices"
)

// timeout bounds each step of a layout. The steps return errors, because ip_vs may fail at them too.
const timeout = time.Minute

var payload = lab.Pattern(0, 256<<10)

// retry calls try until it returns nil, or returns its last error after the timeout.
func retry(try func() error) error {
	deadline := time.Now().Add(timeout)
	for {
		err := try()
		if err == nil || time.Now().After(deadline) {
			return err
		}
		time.Sleep(50 * time.Millisecond)
	}
}

// listensAt returns the address at which the server gets the service's packets.
func (s *site) listensAt() netip.AddrPort {
	if s.layout.Mode == lab.NAT {
		return netip.AddrPortFrom(s.addresses.server, s.port)
	}
	return s.service()
}

// A connection has both ends of a TCP connection through the director.
type connection struct{ client, server net.Conn }

// dial opens a connection that ends with the test.
func (s *site) dial() (c connection, err error) {
	listener := in(s.network, "server", func() (*net.TCPListener, error) {
		return net.ListenTCP("tcp", net.TCPAddrFromAddrPort(s.listensAt()))
	})
	defer listener.Close()

	err = s.In("client", func() (err error) {
		c.client, err = net.DialTimeout("tcp", s.service().String(), timeout)
		return err
	})
	if err != nil {
		return c, err
	}
	s.Cleanup(func() { abort(c.client) })

	if err := listener.SetDeadline(time.Now().Add(timeout)); err != nil {
		return c, err
	}
	c.server, err = listener.Accept()
	if err != nil {
		return c, err
	}
	s.Cleanup(func() { abort(c.server) })

	return c, nil
}

// abort closes a connection at once. One that lingers would keep its namespace, and send into the next site.
func abort(conn net.Conn) {
	_ = conn.(*net.TCPConn).SetLinger(0) // it fails only on a closed connection
	conn.Close()
}

// exchange moves the payload both ways, and compares it.
func (c connection) exchange() error {
	if err := devices.Transfer(c.client, c.server, payload); err != nil {
		return fmt.Errorf("upload: %w", err)
	}
	if err := devices.Transfer(c.server, c.client, payload); err != nil {
		return fmt.Errorf("download: %w", err)
	}

	return nil
}

func (s *site) checkTCP() error {
	c, err := s.dial()
	if err != nil {
		return err
	}
	return c.exchange()
}

// underTraffic calls change while a connection moves data. The connection must outlive the change.
func (s *site) underTraffic(change func() error) error {
	c, err := s.dial()
	if err != nil {
		return err
	}

	var changed atomic.Bool
	ended := make(chan error, 1)
	go func() {
		var err error
		for err == nil && !changed.Load() {
			err = c.exchange()
		}
		ended <- err
	}()

	err = change()
	changed.Store(true)
	if err := errors.Join(err, <-ended); err != nil {
		return err
	}
	return c.exchange()
}

// checkUDP sends datagrams both ways: small ones, ones that fill a frame, and ones in fragments. Some are lost while
// the client learns a tunnel's MTU, but then a whole round must arrive.
func (s *site) checkUDP() error {
	mtu := s.link("client", "eth0").Attrs().MTU
	const headers = 40 + 8 // IPv6 and UDP

	return retry(func() error { return s.echo(slices.Repeat([]int{101, mtu - headers, 2 * mtu}, 3)...) })
}

// echo sends a datagram of each size in one flow, and has the server send it back.
func (s *site) echo(sizes ...int) error {
	server := in(s.network, "server", func() (*net.UDPConn, error) {
		return net.ListenUDP("udp", net.UDPAddrFromAddrPort(s.listensAt()))
	})
	defer server.Close()

	client := in(s.network, "client", func() (*net.UDPConn, error) {
		return net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(s.service()))
	})
	defer client.Close()

	for _, size := range sizes {
		deadline := time.Now().Add(time.Second)
		if err := errors.Join(client.SetDeadline(deadline), server.SetDeadline(deadline)); err != nil {
			return err
		}
		if err := devices.Echo(client, server, size, 1); err != nil {
			return fmt.Errorf("a datagram of %d bytes: %w", size, err)
		}
	}
	return nil
}

// checkSums looks for wrong checksums, which TCP and checkUDP hide by sending again.
func (s *site) checkSums() error {
	wrong := s.wrongSums() - s.excusedSums
	if wrong > 0 {
		return fmt.Errorf("%d packets arrived with a wrong checksum", wrong)
	}
	return nil
}

func (s *site) wrongSums() int {
	return in(s.network, "client", devices.WrongSums) + in(s.network, "server", devices.WrongSums)
}
