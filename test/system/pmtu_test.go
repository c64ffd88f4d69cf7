package system

import (
	"fmt"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/tier"
)

// leastMTU is IPv6's (RFC 8200, Section 5): the narrowest link that both families must cross.
const leastMTU = 1280

// TestPathMTU moves a megabyte each way through links with a small MTU, in every mode. The ends learn of it only from
// ICMP about the outer or the inner packet, or from the segment size in a SYN-ACK.
func TestPathMTU(t *testing.T) {
	t.Parallel()

	for _, row := range []struct {
		mode    lab.Mode
		layout  lab.Layout
		clamped bool // by a server that clamps, too
	}{
		{lab.DR, lab.Router, true},
		{lab.DR, lab.TwoInterface, false},
		{lab.NAT, lab.Gateway, false},
		{lab.TUN, lab.Remote, true},
		{lab.TUN, lab.Router, true},
	} {
		t.Run(fmt.Sprintf("%s %s", row.mode, row.layout), func(t *testing.T) {
			tier.Case(t, row.layout == lab.Remote)
			t.Parallel()

			c := newCluster(t, lab.Config{Mode: row.mode, Layout: row.layout, Tuned: true})
			c.run(lab.Director, "drover datapath load --native")
			if row.clamped {
				c.clamp("rs2", leastMTU-40-60) // the outer header, and those of IPv6 and TCP
			}

			for _, f := range families {
				if row.clamped { // first: what the client is told of the VIP's path, it remembers
					c.throughNarrow(f, "rs2", leastMTU)
					if c.realserver("rs2").Clamped == 0 {
						t.Errorf("%s: no SYN-ACK of rs2 was clamped", f)
					}
				}

				mtu := leastMTU
				if f == lab.V6 && row.mode == lab.TUN {
					mtu += 40 // nobody makes an IPv6 packet smaller than 1280, so its tunnel takes this much
				}

				c.throughNarrow(f, "rs1", mtu)
			}
		})
	}
}

func TestSlowPathMTU(t *testing.T) {
	tier.Slow(t)
	TestPathMTU(t)
}

// TestSlowOuterFragments: a router fragments the tunnel's packets, and the server reassembles them.
// IPv6 in IPv4 never has DF, and IPv4 has none without pmtu_disc.
func TestSlowOuterFragments(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	c := newCluster(t, lab.Config{Mode: lab.TUN, Layout: lab.Remote, Tuned: true})
	c.run(lab.Director, "drover datapath load")
	c.run(lab.Director, "drover tune set pmtu_disc 0")
	c.narrowServer(lab.V4, "rs1", 600)

	for _, kind := range tunnels {
		for _, f := range families {
			before := c.counted("rs1")
			name := "-t " + c.vip(f, httpPort)
			c.ipvsadm("-C")
			c.ipvsadm("-A " + name)
			c.ipvsadm("-a " + name + " -r " + c.rip("rs1", lab.V4, httpPort) + " " + kind.how)
			if _, err := c.transfer(f); err != nil {
				t.Fatalf("%s, %s: %v", f, kind.how, err)
			}

			c.checkDecapsulated(before, kind.counter)
			if held := c.counted("rs1")["hold reassembly"] - before["hold reassembly"]; held < 1000 {
				t.Errorf("%s, %s: %d fragments were held for a megabyte", f, kind.how, held)
			}
		}
	}
}

// throughNarrow limits the MTU of the last links to a server and to the client, and moves a megabyte each way.
func (c *cluster) throughNarrow(f lab.Family, server string, mtu int) {
	c.t.Helper()

	c.ipvsadm("-C")
	c.balance(f, server)
	c.narrowServer(f, server, mtu)
	c.narrowClient(f, mtu)

	stop := c.capture(server)
	rate, err := c.transfer(f)
	if err != nil {
		c.t.Fatalf("%s by %s: %v", f, server, err)
	}

	sizes := stop()
	sizes.within(c.t, frameSizes{In: 1200, Out: 1200}, frameSizes{In: header + mtu, Out: header + 1500})
	c.t.Logf("%s: 1 MB down and up by %s at %.0f MB/s, longest frames there %+v", f, server, rate/megabyte, sizes)
}

// narrowServer limits the MTU of the last link to a server. In the remote layout that link is the router's, which sends
// ICMP to the director. In the others it is the director's own.
func (c *cluster) narrowServer(f lab.Family, server string, mtu int) {
	c.t.Helper()

	node := lab.Director
	iface := "eth0"
	switch c.Config.Layout {
	case lab.Gateway, lab.TwoInterface:
		iface = "eth1"
	case lab.Remote:
		node = lab.Gate
		iface = "eth2"
	}

	// The kernel heeds a route's MTU for packets that it forwards only if it is locked.
	c.run(node, fmt.Sprintf("ip route add %s dev %s mtu lock %d", prefix(c.Topology.Addr(server, f)), iface, mtu))
}

// narrowClient limits the MTU of the link to the client. The router sends ICMP to the VIP, and the director must
// forward it to the server.
func (c *cluster) narrowClient(f lab.Family, mtu int) {
	c.t.Helper()
	c.run(lab.Gate, fmt.Sprintf("ip route replace %s dev eth0 mtu %d", prefix(c.Topology.Addr(lab.Client, f)), mtu))
}

// widenClient undoes narrowClient.
func (c *cluster) widenClient(f lab.Family) {
	c.t.Helper()
	c.run(lab.Gate, "ip route del "+prefix(c.Topology.Addr(lab.Client, f))+" dev eth0")
}

// clamp makes a server lower the segment size in its SYN-ACKs.
func (c *cluster) clamp(server string, size int) {
	c.t.Helper()

	line := fmt.Sprintf("drover realserver up --interface eth0 --clamp-mss=%d", size)
	for _, vip := range c.Topology.VIPs {
		line += " --vip " + vip.String()
	}

	if c.Config.Mode == lab.TUN {
		line += fmt.Sprintf(" --tunnel xdp --tunnel-port %d", lab.TunnelPort)
	}

	c.run(server, line)
}
