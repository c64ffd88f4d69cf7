package system

import (
	"bytes"
	"errors"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowNAT64: an IPv6 client reaches an IPv4 server behind a router. Each end learns a narrow
// link on the other's side from a translated ICMP error.
func TestSlowNAT64(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	for name, load := range map[string]string{"TC": "drover datapath load", "XDP": "drover datapath load --native"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			c := newCluster(t, lab.Config{Mode: lab.TUN, Layout: lab.Remote, Tuned: name == "XDP"})
			c.run(lab.Director, load)
			c.balance64("-t", httpPort, httpPort)
			c.balance64("-u", echoPort, echoPort)
			c.echoFragments64()
			c.refused64()
			c.narrowServer(lab.V4, "rs1", leastMTU)
			c.narrowClient(lab.V6, leastMTU)

			// The upload comes first: a server that knows the path would announce a small segment size.
			if _, err := c.upload(lab.V6, megabyte); err != nil {
				t.Fatal(err)
			}
			if _, err := c.download(lab.V6, megabyte); err != nil {
				t.Fatal(err)
			}

			c.knowsMTU(lab.Client, c.Topology.VIP(lab.V6).String(), "1300")
			c.knowsMTU("rs1", c.Topology.Addr(lab.Director, lab.V4).String(), "1260")
		})
	}
}

// balance64 adds a service on the IPv6 VIP, with the IPv4 address of rs1 as its server.
func (c *cluster) balance64(protocol string, port, serverPort uint16) {
	c.t.Helper()
	service := protocol + " " + c.vip(lab.V6, port)
	c.ipvsadm("-A -s rr " + service)
	c.ipvsadm("-a " + service + " -b -r " + c.rip("rs1", lab.V4, serverPort))
}

// echoFragments64 sends a datagram that is fragmented both ways. The server's fragments don't fit in IPv6. The director
// must cut them, because DNS servers ignore "fragmentation needed".
func (c *cluster) echoFragments64() {
	c.t.Helper()

	conn := c.echoSocket(lab.V6)
	sent := random(largeDatagram)
	answer := make([]byte, 2*largeDatagram)
	eventually(c.t, limit, func() string {
		_, err := conn.Write(sent)
		n := 0
		errRead := conn.SetReadDeadline(time.Now().Add(300 * time.Millisecond))
		if errRead == nil {
			n, errRead = conn.Read(answer)
		}
		if err := errors.Join(err, errRead); err != nil {
			return err.Error()
		}
		if !bytes.HasSuffix(answer[:n], sent) {
			return "the answer does not end with the datagram"
		}

		return ""
	})

	if route := c.run("rs1", "ip route get "+c.Topology.Addr(lab.Director, lab.V4).String()); strings.Contains(route, "mtu") {
		c.t.Errorf("the server was told to fragment: its route is %q", route)
	}
}

// refused64 checks that the client's socket gets the server's "port unreachable".
func (c *cluster) refused64() {
	c.t.Helper()

	const closedPort = 9
	c.balance64("-u", closedPort, closedPort)

	conn, err := c.dial(c.t.Context(), "udp", c.vip(lab.V6, closedPort))
	if err != nil {
		c.t.Fatal(err)
	}
	defer conn.Close()

	_, err = conn.Write([]byte("anyone?"))
	err = errors.Join(err, conn.SetDeadline(time.Now().Add(echoTimeout)))
	if err == nil {
		_, err = conn.Read(make([]byte, 1))
	}
	if !errors.Is(err, syscall.ECONNREFUSED) {
		c.t.Errorf("a datagram to a closed port: %v, want connection refused", err)
	}
}

// knowsMTU checks the path MTU that a node has learned for an address.
func (c *cluster) knowsMTU(node, address, mtu string) {
	c.t.Helper()
	if route := c.run(node, "ip route get "+address); !strings.Contains(route, "mtu "+mtu) {
		c.t.Errorf("%s has the route %q, want MTU %s", node, route, mtu)
	}
}
