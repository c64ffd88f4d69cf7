//go:build fleet

package ecmp

import (
	"bytes"
	"net"
	"net/netip"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
)

// pathMTU narrows the link to the client. The connections pass one director, and the router's ICMP
// errors another. Through a tunnel, the client's full packets are too large as well.
func (s *site) pathMTU() {
	flows, errors := s.Directors[0], s.Directors[1]
	s.via(flows)

	for _, vip := range s.Topology.VIPs {
		ip := map[bool]string{true: "ip -4", false: "ip -6"}[vip.Is4()]
		s.run(lab.Gate, "%s route add %v via %v table 100; %[1]s rule add iif lo to %[2]v table 100",
			ip, vip, s.Front(errors, vip))
		defer s.run(lab.Gate, "%s rule del table 100", ip)

		for i, client := range s.newClients(vip, 201, 2) { // a server remembers each client's path
			s.run(lab.Gate, "ip route add %v dev eth0 mtu lock 1280", client)
			to := netip.AddrPortFrom(vip, []uint16{wlcPort, mhPort}[i])
			before := s.counter(errors, "icmp")
			if ask(s.dial(1, client, to), 50_000) == "!" {
				s.t.Errorf("%v: the transfer is broken", to)
			}
			if s.counter(errors, "icmp") == before {
				s.t.Errorf("%v: %s has relayed no ICMP error", to, errors)
			}
		}
	}
}

// fragments sends small and large datagrams of the same flows. The router finds no ports in fragments, so it sends most
// flows' large datagrams to another director.
func (s *site) fragments() {
	for _, vip := range s.Topology.VIPs {
		for range 12 {
			var c net.Conn
			must.NoError(s.t, s.Do(lab.Client, func() (err error) {
				c, err = net.Dial("udp", netip.AddrPortFrom(vip, echoPort).String())
				return err
			}))
			defer c.Close()

			if small, large := s.echo(c, 10), s.echo(c, 4000); small != large {
				s.t.Errorf("%v: a small datagram reaches %s, and a large one %s", c.LocalAddr(), small, large)
			}
		}
	}
}

// echo repeats a datagram until it comes back, and returns the server's name. The first one may
// only teach a path's MTU.
func (s *site) echo(c net.Conn, size int) (server string) {
	s.t.Helper()

	sent := lab.Pattern(0, size)
	buffer := make([]byte, 2*size)
	s.await("a datagram comes back", func() bool {
		_, _ = c.Write(sent) // it may report an ICMP error about an earlier one
		must.NoError(s.t, c.SetReadDeadline(time.Now().Add(time.Second)))
		n, _ := c.Read(buffer)
		server, _, _ = strings.Cut(string(buffer[:n]), " ")
		return bytes.HasSuffix(buffer[:n], sent)
	})

	return server
}
