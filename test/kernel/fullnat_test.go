//go:build kernel61

package kernel

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
)

// checkFullNAT sends data both ways through FULLNAT and NAT64, with and without the SYN proxy and the PROXY header.
// The kernel's cookie helpers, and those that resize a packet, differ between versions.
func checkFullNAT(ctx context.Context, t *testing.T, cluster *lab.Lab) {
	const firstPort = 7000
	options := []string{"", "--synproxy enable", "--proxy-protocol v2", "--synproxy enable --proxy-protocol v2"}
	var listener *net.TCPListener
	must.NoError(t, cluster.Do("rs1", func() (err error) {
		listener, err = net.ListenTCP("tcp4", net.TCPAddrFromAddrPort(netip.AddrPortFrom(cluster.Topology.Addr("rs1", lab.V4), 0)))
		return err
	}))
	defer listener.Close()

	rules := ""
	for _, vip := range cluster.Topology.VIPs {
		for i, option := range options {
			service := netip.AddrPortFrom(vip, uint16(firstPort+i))
			rules += fmt.Sprintf("-A -t %v -s rr %s\n-a -t %[1]v -r %[3]v --fullnat\n",
				service, option, listener.Addr())
		}
	}

	run(ctx, t, cluster, lab.Director, "sh", "-ec", "printf %s '"+rules+"' | ipvsadm -R")

	for _, vip := range cluster.Topology.VIPs {
		for i, option := range options {
			if err := converseThrough(cluster, netip.AddrPortFrom(vip, uint16(firstPort+i)), listener, i >= 2); err != nil {
				t.Errorf("%v %s: %v", vip, option, err)
			}
		}
	}
}

// converseThrough connects the client to a service whose server is listener. The server speaks first.
func converseThrough(cluster *lab.Lab, service netip.AddrPort, listener *net.TCPListener, header bool) error {
	deadline := time.Now().Add(waitTimeout)
	var client net.Conn
	err := cluster.Do(lab.Client, func() (err error) {
		client, err = net.DialTimeout("tcp", service.String(), waitTimeout)
		return err
	})
	if err != nil {
		return err
	}
	defer client.Close()

	if err := errors.Join(client.SetDeadline(deadline), listener.SetDeadline(deadline)); err != nil {
		return err
	}

	server, err := listener.Accept()
	if err != nil {
		return err
	}
	defer server.Close()

	if err := server.SetDeadline(deadline); err != nil {
		return err
	}

	if header {
		if err := expectBytes(server, proxyHeader(netip.MustParseAddrPort(client.LocalAddr().String()), service)); err != nil {
			return fmt.Errorf("the PROXY header: %w", err)
		}
	}

	data := lab.Pattern(0, 200_000)
	for _, way := range [][2]net.Conn{{server, client}, {client, server}} {
		sent := make(chan error, 1)
		go func() {
			_, err := way[0].Write(data)
			sent <- err
		}()

		if err := errors.Join(expectBytes(way[1], data), <-sent); err != nil {
			return fmt.Errorf("from %v: %w", way[0].LocalAddr(), err)
		}
	}

	return nil
}

func expectBytes(from io.Reader, want []byte) error {
	got := make([]byte, len(want))
	if _, err := io.ReadFull(from, got); err != nil {
		return err
	}
	if !bytes.Equal(got, want) {
		return fmt.Errorf("wrong data, which begins with %.52x", got)
	}

	return nil
}

// proxyHeader returns version 2 of the header for a TCP connection.
func proxyHeader(client, service netip.AddrPort) []byte {
	kind := "\x11\x00\x0c"
	if client.Addr().Is6() {
		kind = "\x21\x00\x24"
	}

	b := append([]byte("\r\n\r\n\x00\r\nQUIT\n\x21"+kind), client.Addr().AsSlice()...)
	b = append(b, service.Addr().AsSlice()...)
	return append(b, byte(client.Port()>>8), byte(client.Port()), byte(service.Port()>>8), byte(service.Port()))
}
