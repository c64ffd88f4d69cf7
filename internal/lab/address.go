package lab

import (
	"context"
	"fmt"
	"math"
	"net"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/realserver"
)

// address adds the addresses and routes of all nodes.
func (l *Lab) address(context.Context) error {
	for _, p := range l.Topology.Ports {
		if err := l.Do(p.Node, func() error { return l.addressPort(p) }); err != nil {
			return fmt.Errorf("address %s: %w", p.Node, err)
		}
	}

	for _, r := range l.Topology.routes {
		if err := l.Do(r.node, r.add); err != nil {
			return fmt.Errorf("route %v on %s: %w", r.to, r.node, err)
		}
	}

	return nil
}

// placeVIPs adds the VIPs to a single director, and in modes DR and TUN to the real servers too.
func (l *Lab) placeVIPs(context.Context) error {
	if len(l.Topology.directors) == 1 && !l.Config.Active { // with two directors, VRRP adds the VIPs
		if err := l.Do(Director, l.addVIPs); err != nil {
			return fmt.Errorf("VIP on %s: %w", Director, err)
		}
	}

	if l.Config.Mode.Translates() {
		return nil
	}

	for _, rs := range Servers {
		if err := l.Do(rs, l.upServer); err != nil {
			return fmt.Errorf("VIP on %s: %w", rs, err)
		}
	}

	return nil
}

// upServer sets up the calling thread's namespace as a real server: it adds the VIPs and, in mode TUN, the XDP program
// that decapsulates.
func (l *Lab) upServer() error {
	// The record is where `drover realserver` looks for it.
	record, err := realserver.DefaultRecord()
	if err != nil {
		return err
	}

	cfg := realserver.Config{VIPs: l.Topology.VIPs, Record: record}
	if l.Config.Mode == TUN {
		cfg.Tunnel = realserver.XDP
		cfg.Ports = []uint16{TunnelPort}
		cfg.Interfaces = []string{"eth0"}
	}

	_, err = realserver.Up(cfg) // only the kernel's tunnel devices give warnings
	return err
}

func (l *Lab) addressPort(p Port) error {
	link, err := netlink.LinkByName(p.Interface)
	if err != nil {
		return err
	}

	if err := netlink.LinkSetUp(link); err != nil {
		return err
	}

	for _, prefix := range p.Addrs {
		addr := addrOf(prefix)
		if l.Topology.offlink && slices.Contains(Servers, p.Node) {
			addr.Flags |= unix.IFA_F_NOPREFIXROUTE
		}

		if err := netlink.AddrAdd(link, addr); err != nil {
			return fmt.Errorf("add %v: %w", prefix, err)
		}
	}

	return nil
}

// addVIPs adds the VIPs to the director's eth0, where it answers ARP for them. The IPv6 VIP is marked deprecated (RFC
// 4862, Section 5.5.4), so that the director does not use it as the source of its own packets.
func (l *Lab) addVIPs() error {
	link, err := netlink.LinkByName("eth0")
	if err != nil {
		return err
	}

	for _, vip := range l.Topology.VIPs {
		addr := addrOf(netip.PrefixFrom(vip, vip.BitLen()))
		if vip.Is6() {
			addr.ValidLft = math.MaxUint32
			addr.PreferedLft = 0
		}

		if err := netlink.AddrAdd(link, addr); err != nil {
			return fmt.Errorf("add %v: %w", vip, err)
		}
	}

	return nil
}

func (r route) add() error {
	link, err := netlink.LinkByName(r.iface)
	if err != nil {
		return err
	}

	return netlink.RouteAdd(&netlink.Route{
		LinkIndex: link.Attrs().Index,
		Dst:       ipNet(r.to),
		Gw:        r.via.AsSlice(),
		Flags:     int(netlink.FLAG_ONLINK), // servers without a route to their own network
	})
}

func addrOf(prefix netip.Prefix) *netlink.Addr {
	addr := &netlink.Addr{IPNet: ipNet(prefix)}
	if prefix.Addr().Is6() {
		addr.Flags = unix.IFA_F_NODAD
	}
	return addr
}

func ipNet(prefix netip.Prefix) *net.IPNet {
	return &net.IPNet{
		IP:   prefix.Addr().AsSlice(),
		Mask: net.CIDRMask(prefix.Bits(), prefix.Addr().BitLen()),
	}
}
