//go:build kernel61

package cards

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"testing"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/lab"
)

// addresses are those of a site, in one family.
type addresses struct {
	front, client, vip netip.Addr // the director's, the client's and the service's, in one subnet
	back, server       netip.Addr
	shortcut           [2]netip.Addr // the client's and the server's end of the link between them
	bits               int
}

var addr = netip.MustParseAddr

var families = map[lab.Family]addresses{
	lab.V4: {
		front: addr("192.0.2.1"), client: addr("192.0.2.10"), vip: addr("192.0.2.100"),
		back: addr("198.51.100.1"), server: addr("198.51.100.10"),
		shortcut: [2]netip.Addr{addr("203.0.113.1"), addr("203.0.113.2")}, bits: 24,
	},
	lab.V6: {
		front: addr("2001:db8:1::1"), client: addr("2001:db8:1::10"), vip: addr("2001:db8:1::100"),
		back: addr("2001:db8:2::1"), server: addr("2001:db8:2::10"),
		shortcut: [2]netip.Addr{addr("2001:db8:3::1"), addr("2001:db8:3::2")}, bits: 64,
	},
}

// A site is a layout that has been built.
type site struct {
	network
	layout    Layout
	addresses addresses
	port      uint16 // the service's

	director    string   // its node
	uplinks     []uplink // the one towards the client comes first
	devices     []string // the director's, each before those that are stacked on it; without the ports of a bond
	front, back string   // those with the addresses
	pulled      cable
	excusedSums int // wrong checksums that are not the balancer's fault
}

// sites counts the sites of this boot. Each has names and a port of its own, because a director remembers both.
var sites int

// newSite builds a layout around a director, whose node must exist. It ends with the test.
func newSite(t *testing.T, l Layout, director string) *site {
	t.Helper()
	sites++
	s := &site{
		network:   newNetwork(t),
		layout:    l,
		addresses: families[l.Family],
		port:      uint16(10000 + sites),
		director:  director,
	}

	s.plugDirector()
	for _, device := range s.devices {
		s.do(director, func() error { return setMTU(device, l.MTU) })
	}
	s.stackDevices() // they inherit the MTU, and turn off the LRO that vmxnet3 needs to raise its own: see Draw

	a := s.addresses
	s.ip(director, "address add %v/%d dev %s\naddress add %v dev %[3]s\naddress add %[5]v/%[2]d dev %[6]s",
		a.front, a.bits, s.front, a.vip, a.back, s.back)
	s.ip("client", "link set eth0 up mtu %d\naddress add %v/%d dev eth0 nodad", l.MTU, a.client, a.bits)
	s.ip("server", "link set eth0 up mtu %d\naddress add %v/%d dev eth0 nodad\nroute add default via %v",
		l.MTU, a.server, a.bits, a.back)

	if l.Mode != lab.NAT {
		s.giveServerVIP()
	}
	if l.Mode == lab.TUN && cmp.Or(l.Back, l.Card) == IGB {
		s.sumInSoftware(s.uplinks[len(s.uplinks)-1])
	}
	return s
}

// plugDirector connects the director's cards, and sets the switch's VLANs.
func (s *site) plugDirector() {
	l := s.layout
	front := s.connect(s.director, fmt.Sprintf("front%d", sites), l.Card, l.Bond)
	s.uplinks = []uplink{front}
	s.devices = []string{front.name}
	s.front = front.name
	s.back = front.name

	for _, port := range front.switchPorts() {
		s.joinVLAN(port, clientVLAN, l.VLANs)
		if l.VLANs && l.Back == "" {
			s.joinVLAN(port, serverVLAN, true)
		}
	}

	if l.Back != "" {
		back := s.connect(s.director, fmt.Sprintf("back%d", sites), l.Back, NoBond)
		s.uplinks = append(s.uplinks, back)
		s.devices = append(s.devices, back.name)
		s.back = back.name
		s.joinVLAN(back.name, serverVLAN, false)
	}

	s.joinVLAN("client", clientVLAN, false)
	if l.VLANs || l.Back != "" {
		s.joinVLAN("server", serverVLAN, false)
	} else {
		s.joinVLAN("server", clientVLAN, false)
	}
}

// stackDevices puts the layout's VLANs and bridge on the director's uplink.
func (s *site) stackDevices() {
	if s.layout.VLANs {
		s.front = s.addVLAN(clientVLAN)
	}
	if s.layout.VLANs && s.layout.Back == "" {
		s.back = s.addVLAN(serverVLAN)
	}

	if !s.layout.Bridge {
		return
	}

	bridge := fmt.Sprintf("bridge%d", sites)
	s.ip(s.director, "link add %s up type bridge mcast_snooping 0\nlink set %s master %[1]s", bridge, s.front)
	s.Cleanup(func() { s.ip(s.director, "link delete %s", bridge) })

	if s.back == s.front {
		s.back = bridge
	}
	s.front = bridge
	s.devices = append(s.devices, bridge)
}

func (s *site) addVLAN(id int) (name string) {
	parent := s.uplinks[0].name
	name = fmt.Sprintf("%s.%d", parent, id)
	s.ip(s.director, "link add %s link %s up type vlan id %d", name, parent, id)
	s.devices = append(s.devices, name)
	return name
}

// giveServerVIP sets the server up for DR or TUN, with the kernel's means alone.
func (s *site) giveServerVIP() {
	a := s.addresses
	s.ip("client", "link add shortcut up mtu %d type veth peer name shortcut mtu %[1]d netns server\n"+
		"address add %v/%d dev shortcut", Jumbo, a.shortcut[0], a.bits)
	s.ip("server", `link set shortcut up
		address add %v/%d dev shortcut
		route add %v via %v
		address add %v dev lo`, a.shortcut[1], a.bits, a.client, a.shortcut[0], a.vip)

	switch {
	case s.layout.Mode == lab.TUN && a.vip.Is4():
		s.ip("server", "link add tunnel up type ipip local %v\naddress add %v dev tunnel", a.server, a.vip)
	case s.layout.Mode == lab.TUN:
		s.ip("server", "link add tunnel up type ip6tnl mode ip6ip6 local %v", a.server)
	}
}

// sumInSoftware makes up for QEMU's igb, which gives a packet inside a tunnel a wrong checksum, with ip_vs too.
func (s *site) sumInSoftware(u uplink) {
	for _, c := range u.cables {
		s.do(s.director, func() error { return lab.TXChecksum.Set(c.name, false) })
	}
}

// rules returns the service for TCP and UDP, as ipvsadm -R reads it.
func (s *site) rules() (lines []string) {
	methods := map[lab.Mode]string{lab.DR: "-g", lab.NAT: "-m", lab.TUN: "-i"}
	server := netip.AddrPortFrom(s.addresses.server, s.port)

	for _, protocol := range []string{"-t", "-u"} {
		lines = append(lines,
			fmt.Sprintf("-A %s %v -s rr", protocol, s.service()),
			fmt.Sprintf("-a %s %v -r %v %s", protocol, s.service(), server, methods[s.layout.Mode]))
	}
	return lines
}

func (s *site) service() netip.AddrPort { return netip.AddrPortFrom(s.addresses.vip, s.port) }

// awaitLinks waits until all cables that are plugged in carry traffic, and client and server reach the director.
func (s *site) awaitLinks() error {
	return retry(func() error {
		for _, u := range s.uplinks {
			isDown := func(c cable) bool { return c != s.pulled && !s.carries(u, c) }
			if slices.ContainsFunc(u.cables, isDown) {
				return fmt.Errorf("a link of %s is down", u.name)
			}
		}

		if !s.reaches("client", s.addresses.front) {
			return fmt.Errorf("the client can't reach %v", s.addresses.front)
		}
		if !s.reaches("server", s.addresses.back) {
			return fmt.Errorf("the server can't reach %v", s.addresses.back)
		}
		return nil
	})
}

// setMTU sets that of an interface in the thread's namespace.
func setMTU(name string, mtu int) error {
	link, err := netlink.LinkByName(name)
	if err != nil {
		return err
	}
	return netlink.LinkSetMTU(link, mtu)
}
