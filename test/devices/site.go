// Package devices sends traffic through a director by every kind of network device. test/system runs it on the host's
// kernel, and test/kernel on Linux 6.1.
//
//	client ==== director ==== server     a link of each kind, on both sides
//	   '------------------------'        the replies of direct routing and tunnels
//
// Routes choose the links, so one data path serves all rows. The director gets addresses and routes, and no sysctl.
package devices

import (
	"fmt"
	"net/netip"
	"testing"

	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
)

var (
	families = []lab.Family{lab.V4, lab.V6}
	vips     = map[lab.Family]netip.Addr{
		lab.V4: netip.MustParseAddr("192.0.2.100"),
		lab.V6: netip.MustParseAddr("2001:db8:2::100"),
	}
)

// A Row is a way through the director.
type Row struct {
	In, Out Kind // towards the client, and towards the server
	Tunnels bool // also try every other kind of tunnel, and mixed families
}

func (r Row) String() string { return fmt.Sprintf("%s to %s", r.In, r.Out) }

// A Site is a client, a director and a server, with the links for some rows.
type Site struct {
	Director Host
	Bulk     int // bytes that the main services move each way: 10 MiB, or a smaller number of MiB

	client, server Host
	wires          Host   // the switch
	program        string // drover
	rows           []Row
	front, back    map[Kind]link
	last           link
}

// NewSite makes a site that ends with the test, and sets its server up. The namespaces' names begin with prefix.
func NewSite(t *testing.T, program, prefix string, rows []Row) *Site {
	t.Helper()

	t.Cleanup(func() { must.NoError(t, pins.Unmount()) })

	s := &Site{
		Director: newHost(t, prefix+"-director"),
		client:   newHost(t, prefix+"-client"),
		server:   newHost(t, prefix+"-server"),
		wires:    newHost(t, prefix+"-switch"),
		Bulk:     bulk,
		program:  program,
		rows:     rows,
		front:    map[Kind]link{},
		back:     map[Kind]link{},
	}

	s.wires.run(t, "sysctl -w net.ipv6.conf.default.disable_ipv6=1")
	for _, h := range []Host{s.client, s.server} { // requests and replies take different links
		h.run(t, "sysctl -w net.ipv4.conf.all.rp_filter=0 net.ipv4.conf.default.rp_filter=0")
	}

	// The director doesn't call itself a router in neighbour discovery. So the garbage collection
	// of IPv6 routes, every 30 s, would drop the path MTU that the client has learned, and with it
	// the next large datagram.
	s.client.run(t, "sysctl -w net.ipv6.route.gc_interval=86400")

	for _, row := range rows {
		if s.front[row.In] == 0 {
			s.front[row.In] = s.join(t, row.In, s.Director, s.client)
		}
		if s.back[row.Out] == 0 {
			s.back[row.Out] = s.join(t, row.Out, s.Director, s.server)
		}
	}

	replies := s.join(t, Direct, s.server, s.client)
	for f, flag := range map[lab.Family]string{lab.V4: "-4", lab.V6: "-6"} {
		s.Director.ip(t, "address add %v dev lo", vips[f])
		s.server.run(t, fmt.Sprintf("ip %s rule add from %v table 100", flag, vips[f]))
		s.server.ip(t, "route add default via %v table 100", replies.addr(far, f))
	}

	t.Cleanup(func() { s.server.run(t, program+" realserver down") })

	s.server.run(t, fmt.Sprintf("%s realserver up --vip %v --vip %v --tunnel xdp --tunnel-port %d",
		program, vips[lab.V4], vips[lab.V6], lab.TunnelPort))
	return s
}

// Check sends traffic by every row, to every service.
func (s *Site) Check(t *testing.T) {
	const maxFailures = 3 // each may have waited for long
	failures := 0
	for i, row := range s.rows {
		t.Run(row.String(), func(t *testing.T) {
			s.client.routeBy(t, s.front[row.In])
			s.server.routeBy(t, s.back[row.Out])

			services := s.services(i)
			for _, v := range services {
				if failures == maxFailures {
					t.Skipf("%d services have failed", failures)
				}
				if !t.Run(v.name, func(t *testing.T) { s.checkService(t, v) }) {
					failures++
				}
			}

			if row.Out != Direct {
				t.Run("a wrong checksum is noticed", func(t *testing.T) {
					s.checkWrongSum(t, s.front[row.In], services[0])
				})
			}
		})
	}
}

// routeBy sends everything to the director by a link, and forgets the MTUs of paths.
func (h Host) routeBy(t *testing.T, l link) {
	t.Helper()
	h.ip(t, "route replace default via %v; route replace default via %v; route flush cache",
		l.addr(near, lab.V4), l.addr(near, lab.V6))
}
