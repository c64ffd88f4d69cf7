// Package checkup examines a real server for "drover doctor": its VIPs, ARP settings, listeners, tunnel end and routes.
// It needs no agent, and changes nothing unless the caller applies the repairs that it offers.
package checkup

import (
	"cmp"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/doctor/examine"
	"github.com/drover-lvs/drover/internal/sys/rtnl"
	"github.com/drover-lvs/drover/internal/sys/sysctl"
)

// facts are the state of a real server's network namespace.
type facts struct {
	devices   []device
	defaults  []defaultRoute
	listeners []listener
	rpFilter  int                   // of net.ipv4.conf.all
	isLocal   func(netip.Addr) bool // also by "ip route add local"
	firewall  rules                 // nil if it has none, or they are unknown
}

func (f *facts) has(addr netip.Addr) bool {
	return slices.ContainsFunc(f.devices, func(d device) bool { return d.has(addr) })
}

type device struct {
	name      string
	kind      string // as "ip link" names it
	up        bool
	loopback  bool
	noARP     bool
	tunnel    bool
	rpFilter  int
	addresses []netip.Prefix // the global ones
}

type defaultRoute struct {
	ipv6    bool
	gateway netip.Addr // invalid if the route names only a device
}

// hides reports whether the device is one on which real servers keep a VIP.
func (d *device) hides() bool { return d.loopback || d.noARP }

// forKubernetes reports whether the device has the addresses of a cluster's Services, or of a node's DNS cache.
func (d *device) forKubernetes() bool {
	return slices.Contains(examine.KubernetesDevices, d.name) || d.name == "nodelocaldns"
}

// unpacks reports whether a tunnel device can take a VIP's packets out of their tunnel.
func (d *device) unpacks(vip netip.Addr) bool {
	carriesFamily := (d.kind != "ipip" || vip.Is4()) && (d.name != "sit0" || vip.Is6())
	return d.tunnel && d.up && carriesFamily
}

func (d *device) has(addr netip.Addr) bool {
	return slices.ContainsFunc(d.addresses, func(p netip.Prefix) bool { return p.Addr() == addr })
}

var tunnelKinds = []string{"ipip", "gre", "ip6tnl", "ip6gre", "sit"}

func readFacts() (*facts, error) {
	f := &facts{rpFilter: rpFilterOf("all"), isLocal: rtnl.IsLocal}
	links, err := rtnl.Links()
	if err != nil {
		return nil, fmt.Errorf("list interfaces: %w", err)
	}

	addresses, err := rtnl.Addresses(nil, netlink.FAMILY_ALL)
	if err != nil {
		return nil, fmt.Errorf("list addresses: %w", err)
	}

	for _, l := range links {
		a := l.Attrs()
		d := device{
			name:     a.Name,
			kind:     l.Type(),
			up:       a.Flags&net.FlagUp != 0,
			loopback: a.RawFlags&unix.IFF_LOOPBACK != 0,
			noARP:    a.RawFlags&unix.IFF_NOARP != 0,
			tunnel:   slices.Contains(tunnelKinds, l.Type()),
			rpFilter: rpFilterOf(a.Name),
		}
		if d.noARP && !d.tunnel && l.Type() != "dummy" { // a VPN's address is no VIP
			d.noARP = false
		}

		for _, own := range addresses {
			addr, _ := netip.AddrFromSlice(own.IP)
			bits, _ := own.Mask.Size()
			if own.LinkIndex == a.Index && addr.Unmap().IsGlobalUnicast() {
				d.addresses = append(d.addresses, netip.PrefixFrom(addr.Unmap(), bits))
			}
		}

		f.devices = append(f.devices, d)
	}

	if f.defaults, err = readDefaultRoutes(); err != nil {
		return nil, err
	}

	f.listeners, err = readListeners()
	return f, err
}

// rpFilterOf returns 0 for an interface without the setting.
func rpFilterOf(name string) int {
	text, _ := sysctl.Get("net/ipv4/conf/" + name + "/rp_filter")
	n, _ := strconv.Atoi(text)
	return n
}

// readDefaultRoutes lists the default routes of all routing tables, because a rule may route the VIP's replies by
// another table.
func readDefaultRoutes() (all []defaultRoute, err error) {
	for _, family := range []int{netlink.FAMILY_V4, netlink.FAMILY_V6} {
		routes, err := rtnl.Routes(family, &netlink.Route{Table: unix.RT_TABLE_UNSPEC}, netlink.RT_FILTER_TABLE)
		if err != nil {
			return nil, fmt.Errorf("list routes: %w", err)
		}

		for _, r := range defaultsInForce(routes) {
			gateways := []net.IP{r.Gw}
			for _, hop := range r.MultiPath {
				gateways = append(gateways, hop.Gw)
			}

			for _, ip := range gateways {
				gateway, _ := netip.AddrFromSlice(ip)
				all = append(all, defaultRoute{family == netlink.FAMILY_V6, gateway.Unmap()})
			}
		}
	}

	return all, nil
}

// defaultsInForce returns the default routes that the kernel prefers in each table: the routes with the lowest metric.
// Routes for half of all addresses, with which VPNs override a default route, go first.
func defaultsInForce(routes []netlink.Route) []netlink.Route {
	length := func(r netlink.Route) (bits int) {
		if r.Dst != nil {
			bits, _ = r.Dst.Mask.Size()
		}
		return bits
	}

	defaults := slices.DeleteFunc(routes, func(r netlink.Route) bool {
		return r.Type != unix.RTN_UNICAST || length(r) > 1
	})
	return slices.DeleteFunc(slices.Clone(defaults), func(r netlink.Route) bool {
		return slices.ContainsFunc(defaults, func(o netlink.Route) bool {
			return o.Table == r.Table && cmp.Or(length(r)-length(o), cmp.Compare(o.Priority, r.Priority)) < 0
		})
	})
}
