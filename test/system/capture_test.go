package system

import (
	"bytes"
	"errors"
	"net"
	"testing"

	"github.com/mdlayher/packet"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lab"
)

// port returns a node's first interface.
func (c *cluster) port(node string) lab.Port {
	c.t.Helper()

	for _, p := range c.Topology.Ports {
		if p.Node == node {
			return p
		}
	}

	c.t.Fatalf("%s has no interface", node)
	return lab.Port{}
}

// rawSocket sends and receives frames on eth0 of a node.
func (c *cluster) rawSocket(node string) *packet.Conn {
	c.t.Helper()

	var conn *packet.Conn
	err := c.Do(node, func() error {
		iface, err := net.InterfaceByName("eth0")
		if err == nil {
			conn, err = packet.Listen(iface, packet.Raw, unix.ETH_P_ALL, nil)
		}
		return err
	})
	if err != nil {
		c.t.Fatal(err)
	}

	return conn
}

// frameSizes are the longest frames that a node's eth0 received and sent, in bytes with their Ethernet
// headers.
type frameSizes struct{ In, Out int }

// captureBuffer holds all frames of a transfer of some megabytes, with the kernel's overhead for each.
const captureBuffer = 256 * megabyte

// capture records the frames of a node until stop is called. They wait in the socket, so a slow reader loses none.
func (c *cluster) capture(node string) (stop func() frameSizes) {
	c.t.Helper()

	conn := c.rawSocket(node)
	c.t.Cleanup(func() { conn.Close() })

	control := func(f func(fd int) error) {
		c.t.Helper()

		var failed error
		raw, err := conn.SyscallConn()
		if err == nil {
			err = raw.Control(func(fd uintptr) { failed = f(int(fd)) })
		}
		if err := errors.Join(err, failed); err != nil {
			c.t.Fatalf("capture on %s: %v", node, err)
		}
	}

	control(func(fd int) error { return unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, captureBuffer) })
	return func() (sizes frameSizes) {
		c.t.Helper()

		defer conn.Close()

		control(func(fd int) (err error) {
			sizes, err = longestFrames(fd, net.HardwareAddr(c.port(node).MAC))
			return err
		})

		return sizes
	}
}

// longestFrames reads all frames that wait in a packet socket. own is the MAC address of its interface.
func longestFrames(fd int, own net.HardwareAddr) (sizes frameSizes, err error) {
	var addresses [12]byte
	for {
		n, _, err := unix.Recvfrom(fd, addresses[:], unix.MSG_DONTWAIT|unix.MSG_TRUNC) // n is the whole length
		switch {
		case errors.Is(err, unix.EAGAIN):
			return sizes, nil
		case err != nil:
			return sizes, err
		case bytes.Equal(addresses[6:], own):
			sizes.Out = max(sizes.Out, n)
		default:
			sizes.In = max(sizes.In, n)
		}
	}
}

// within compares the longest frames with bounds.
func (s frameSizes) within(t *testing.T, least, most frameSizes) {
	t.Helper()
	if s.In < least.In || s.In > most.In || s.Out < least.Out || s.Out > most.Out {
		t.Errorf("longest frames at the server: %+v, want between %+v and %+v", s, least, most)
	}
}
