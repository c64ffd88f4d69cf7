package system

import (
	"fmt"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/tier"
)

// header is Ethernet's, which an MTU does not count.
const header = 14

// smallMTU is that of the narrow place in a cluster of 1500.
const smallMTU = 1400

// places are the links where a cluster may have a small MTU. TCP learns of the first from its own interface. For the
// second, the router sends ICMP to the VIP, and the director must forward that to the server. For the third, the
// director itself must send ICMP to the client. The client caches that MTU, so this place comes last.
var places = []struct {
	name, server string // each with a server of its own: they remember too
	narrow       func(c *cluster, f lab.Family, server string)
	widen        func(c *cluster, f lab.Family)
	most         frameSizes        // at the server
	told         map[string]string // a counter that moves: verdict to name
}{
	{
		name: "the server's interface", server: "rs1",
		narrow: func(c *cluster, _ lab.Family, server string) {
			c.run(server, fmt.Sprintf("ip link set eth0 mtu %d", smallMTU))
		},
		most: frameSizes{In: header + smallMTU, Out: header + smallMTU},
	},
	{
		name: "the way to the client", server: "rs2",
		narrow: func(c *cluster, f lab.Family, _ string) { c.narrowClient(f, smallMTU) },
		widen:  (*cluster).widenClient,
		most:   frameSizes{In: header + 1500, Out: header + 1500},
		told:   map[string]string{"forward": "icmp"},
	},
	{
		name: "the way to the server", server: "rs3",
		narrow: func(c *cluster, f lab.Family, server string) { c.narrowServer(f, server, smallMTU) },
		most:   frameSizes{In: header + smallMTU, Out: header + 1500},
		told:   map[string]string{"answer": "too_big"},
	},
}

// TestSmallMTU moves data through each narrow place.
func TestSmallMTU(t *testing.T) {
	t.Parallel()

	for _, mode := range []lab.Mode{lab.DR, lab.NAT} {
		t.Run(string(mode), func(t *testing.T) {
			tier.Case(t, mode == lab.NAT)
			t.Parallel()

			c := newCluster(t, lab.Config{Mode: mode, Tuned: true}) // so that no frames are joined at the server
			for _, place := range places {
				c.ipvsadm("-C")

				for _, f := range families {
					c.balance(f, place.server)
					told := map[string]uint64{}
					for verdict, name := range place.told {
						told[verdict] = c.counter(verdict, name)
					}

					place.narrow(c, f, place.server)
					stop := c.capture(place.server)

					rate, err := c.transfer(f)
					if err != nil {
						t.Fatalf("%s, %s: %v", place.name, f, err)
					}

					sizes := stop()
					sizes.within(t, frameSizes{In: header + smallMTU - 100, Out: header + smallMTU - 100}, place.most)

					for verdict, name := range place.told {
						if n := c.counter(verdict, name); n == told[verdict] {
							t.Errorf("%s, %s: counter %s %s stays at %d", place.name, f, verdict, name, n)
						}
					}

					if place.widen != nil {
						place.widen(c, f)
					}

					t.Logf("%s, %s: 1 MB down and up at %.0f MB/s, longest frames at the server %+v",
						place.name, f, rate/megabyte, sizes)
				}
			}
		})
	}
}

func TestSlowSmallMTU(t *testing.T) {
	tier.Slow(t)
	TestSmallMTU(t)
}

// TestJumbo moves data in frames of several buffers (xdp.frags).
func TestJumbo(t *testing.T) {
	t.Parallel()

	const mtu = 9000
	for _, mode := range []lab.Mode{lab.DR, lab.NAT} {
		t.Run(string(mode), func(t *testing.T) {
			tier.Case(t, mode == lab.DR)
			t.Parallel()

			c := newCluster(t, lab.Config{Mode: mode, MTU: mtu, Tuned: true})
			c.run(lab.Director, "drover datapath load --native")

			for _, f := range families {
				c.balance(f, "rs1")
				stop := c.capture("rs1")

				rate, err := c.transfer(f)
				if err != nil {
					t.Fatalf("%s: %v", f, err)
				}

				sizes := stop()

				// Native mode must not be refused for the MTU.
				for _, i := range c.status().Interfaces {
					check(t, "mode of "+i.Name, "native", i.Mode)
				}

				sizes.within(t, frameSizes{In: 4097, Out: 4097}, frameSizes{In: header + mtu, Out: header + mtu})
				t.Logf("%s: 1 MB down and up at %.0f MB/s, longest frames at the server %+v", f, rate/megabyte, sizes)
			}
		})
	}
}

func TestSlowJumbo(t *testing.T) {
	tier.Slow(t)
	TestJumbo(t)
}
