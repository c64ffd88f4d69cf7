package devices

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
)

// waitTimeout bounds each exchange.
const waitTimeout = time.Minute

var payload = sync.OnceValue(func() []byte { return lab.Pattern(0, bulk) })

// checkService moves data both ways. TCP would hide a few wrong checksums by sending again, so they are counted.
func (s *Site) checkService(t *testing.T, v service) {
	before := s.client.wrongSums(t) + s.server.wrongSums(t)
	defer func() {
		if n := s.client.wrongSums(t) + s.server.wrongSums(t) - before; n > 0 {
			t.Errorf("%d packets arrived with a wrong checksum", n)
		}
	}()

	s.checkTCP(t, v)
	s.checkUDP(t, v) // TCP has taught everybody the neighbours and the path's MTU: no datagram may be lost
}

func (s *Site) checkTCP(t *testing.T, v service) {
	listener := in(t, s.server, func() (*net.TCPListener, error) {
		return net.ListenTCP("tcp", net.TCPAddrFromAddrPort(v.listens()))
	})
	defer listener.Close()

	client := in(t, s.client, func() (net.Conn, error) { return net.DialTimeout("tcp", v.vip.String(), waitTimeout) })
	defer client.Close()

	must.NoError(t, listener.SetDeadline(time.Now().Add(waitTimeout)))
	server, err := listener.Accept()
	must.NoError(t, err)
	defer server.Close()

	if err := Transfer(client, server, payload()[:v.bytes]); err != nil {
		t.Fatalf("upload: %v", err)
	}

	if err := Transfer(server, client, payload()[:v.bytes]); err != nil {
		t.Fatalf("download: %v", err)
	}
}

// Transfer sends data from one end of a connection to the other, and compares it. Its length is a multiple of 256 KiB.
func Transfer(from, to net.Conn, data []byte) error {
	deadline := time.Now().Add(waitTimeout)
	if err := errors.Join(from.SetDeadline(deadline), to.SetDeadline(deadline)); err != nil {
		return err
	}

	sent := make(chan error, 1)
	go func() {
		_, err := from.Write(data)
		sent <- err
	}()

	piece := make([]byte, sample)
	for at := 0; at < len(data); at += len(piece) {
		if n, err := io.ReadFull(to, piece); err != nil {
			return fmt.Errorf("after %d bytes: %w", at+n, err)
		}
		if !bytes.HasPrefix(data[at:], piece) {
			return fmt.Errorf("other bytes than were sent, after %d", at)
		}
	}

	return <-sent
}

func (s *Site) checkUDP(t *testing.T, v service) {
	client, server := s.udpSockets(t, v)
	for _, row := range []struct {
		name        string
		size, count int
	}{
		{"one datagram", 101, 1},
		{"fragments", 3000, 1},
		{"datagrams in one GSO packet", 1000, 3}, // as QUIC sends them
	} {
		if row.count > 1 {
			setOption(t, client, unix.SOL_UDP, unix.UDP_SEGMENT, row.size)
		}

		// EIO: older kernels take no GSO datagrams for a card that makes no checksums.
		if err := Echo(client, server, row.size, row.count); err != nil && !errors.Is(err, unix.EIO) {
			t.Fatalf("UDP, %s: %v", row.name, err)
		}
	}
}

func (s *Site) udpSockets(t *testing.T, v service) (client, server *net.UDPConn) {
	t.Helper()

	server = in(t, s.server, func() (*net.UDPConn, error) {
		return net.ListenUDP("udp", net.UDPAddrFromAddrPort(v.listens()))
	})
	t.Cleanup(func() { server.Close() })

	client = in(t, s.client, func() (*net.UDPConn, error) {
		return net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(v.vip))
	})
	t.Cleanup(func() { client.Close() })

	deadline := time.Now().Add(waitTimeout)
	must.NoError(t, errors.Join(client.SetDeadline(deadline), server.SetDeadline(deadline)))
	return client, server
}

// Echo sends datagrams by one write, and has the server send each of them back.
func Echo(client, server *net.UDPConn, size, count int) error {
	want := payload()[:size]
	got := make([]byte, size+1)

	if _, err := client.Write(bytes.Repeat(want, count)); err != nil {
		return err
	}

	for range count {
		n, from, err := server.ReadFrom(got)
		if err != nil {
			return fmt.Errorf("at the server: %w", err)
		}

		if _, err := server.WriteTo(got[:n], from); err != nil {
			return err
		}

		if n, err = client.Read(got); err != nil {
			return fmt.Errorf("at the client: %w", err)
		}

		if !bytes.Equal(want, got[:n]) {
			return fmt.Errorf("%d bytes came back, and not those that were sent", n)
		}
	}

	return nil
}

func setOption(t *testing.T, conn *net.UDPConn, level, option, value int) {
	t.Helper()
	raw, err := conn.SyscallConn()
	must.NoError(t, err)
	must.NoError(t, raw.Control(func(fd uintptr) { err = unix.SetsockoptInt(int(fd), level, option, value) }))
	must.NoError(t, err)
}
