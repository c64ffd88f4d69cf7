package doctor

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/doctor/probe"
	"github.com/drover-lvs/drover/internal/sys/namespace"
	"github.com/drover-lvs/drover/internal/sys/rtnl"
)

// A Host is the machine that the doctor runs on.
type Host struct {
	Name      string
	Addresses []Address

	links      map[string]link
	addressSet map[netip.Addr]bool
	onLink     map[linkAddress]bool
	found      map[netip.Addr]route // each route that was looked up, zero if there is none; a hostCache keeps them
	routes     map[netip.Addr]route // to VIPs and real servers; missing if there is none
	loop       netip.Addr           // the first announced VIP whose packets it would send back to a router

	filtered map[netip.Addr]bool // the VIPs that a firewall rule hides from ARP
}

// An Address is one of the host's own.
type Address struct {
	Prefix    netip.Prefix // the address, with its network's length
	Interface string
}

type linkAddress struct {
	index int
	addr  netip.Addr
}

type link struct {
	probe.Link
	mtu int
	arp bool // it is up, and resolves neighbours by ARP and NDP
}

// A route says how the host reaches an address.
type route struct {
	device          string
	gateway, source netip.Addr
	local           bool // the host takes the address for its own
}

// Holds reports whether the host has the address.
func (h *Host) Holds(addr netip.Addr) bool {
	if h.addressSet != nil {
		return h.addressSet[addr]
	}
	return slices.ContainsFunc(h.Addresses, func(a Address) bool { return a.Prefix.Addr() == addr })
}

// announces returns the interface on which the host has an address and answers ARP or NDP for it, or "".
func (h *Host) announces(addr netip.Addr) string {
	for _, a := range h.Addresses {
		if a.Prefix.Addr() == addr && h.links[a.Interface].arp {
			return a.Interface
		}
	}
	return ""
}

// networkOf returns the host's first address on a network that contains addr, or the zero value.
func (h *Host) networkOf(addr netip.Addr) Address {
	for _, a := range h.Addresses {
		if !a.Prefix.IsSingleIP() && a.Prefix.Contains(addr) && h.links[a.Interface].arp {
			return a
		}
	}
	return Address{}
}

// elsewhere returns an address in the family of like that takes the default route. It is reserved, and gets no packet.
func elsewhere(like netip.Addr) netip.Addr {
	if like.Is4() {
		return probe.Stranger
	}
	return netip.AddrFrom16([16]byte{0x3f, 0xff, 15: 1}) // RFC 9637
}

// defaultRoute returns the host's default route in the family of like, or the zero value.
func (h *Host) defaultRoute(like netip.Addr) route { return h.routes[elsewhere(like)] }

// readHost returns the links and the usable addresses of the calling thread's network namespace.
func readHost() (Host, error) {
	h := Host{links: map[string]link{}, addressSet: map[netip.Addr]bool{}, routes: map[netip.Addr]route{}}
	h.Name = namespace.Machine()
	h.onLink = map[linkAddress]bool{}
	h.found = map[netip.Addr]route{}
	h.filtered = map[netip.Addr]bool{}

	links, err := rtnl.Links()
	if err != nil {
		return h, fmt.Errorf("list interfaces: %w", err)
	}

	names := map[int]string{}
	for _, l := range links {
		a := l.Attrs()
		found := link{Link: probe.Link{Index: a.Index}, mtu: a.MTU}
		if len(a.HardwareAddr) == len(found.MAC) {
			found.MAC = probe.MAC(a.HardwareAddr)
			found.arp = a.Flags&net.FlagUp != 0 && a.RawFlags&(unix.IFF_NOARP|unix.IFF_LOOPBACK) == 0
		}

		names[a.Index] = a.Name
		h.links[a.Name] = found
	}

	addresses, err := rtnl.Addresses(nil, netlink.FAMILY_ALL)
	if err != nil {
		return h, fmt.Errorf("list addresses: %w", err)
	}

	for _, a := range addresses {
		if a.Flags&(unix.IFA_F_TENTATIVE|unix.IFA_F_DADFAILED) == 0 { // an answer to a probe would make DAD fail
			bits, _ := a.Mask.Size()
			h.Addresses = append(h.Addresses, Address{netip.PrefixFrom(addrOf(a.IP), bits), names[a.LinkIndex]})
			h.addressSet[addrOf(a.IP)] = true
			h.onLink[linkAddress{a.LinkIndex, addrOf(a.IP)}] = true
		}
	}

	return h, nil
}

// readRoutes asks the kernel for its route to each address.
func (h *Host) readRoutes(to []netip.Addr) {
	names := map[int]string{}
	for name, l := range h.links {
		names[l.Index] = name
	}

	slices.SortFunc(to, netip.Addr.Compare)

	for _, addr := range slices.Compact(to) {
		if r, known := h.found[addr]; known {
			if r != (route{}) {
				h.routes[addr] = r
			}
		} else if found, err := netlink.RouteGet(addr.AsSlice()); errors.Is(err, unix.ENETUNREACH) && h.found != nil {
			h.found[addr] = route{}
		} else if err == nil && len(found) > 0 {
			r := &found[0]
			gateway := r.Gw
			if via, ok := r.Via.(*netlink.Via); ok {
				gateway = via.Addr
			}

			h.routes[addr] = route{names[r.LinkIndex], addrOf(gateway), addrOf(r.Src), r.Type == unix.RTN_LOCAL}
			h.found[addr] = h.routes[addr]
		}
	}
}

func addrOf(ip net.IP) netip.Addr {
	a, _ := netip.AddrFromSlice(ip)
	return a.Unmap()
}
