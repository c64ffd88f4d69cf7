package examine

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/sys/rtnl"
)

// A host holds the interfaces of the director's network namespace.
type host struct{ links []link }

type link struct {
	name      string
	index     int
	ethernet  bool
	addresses []netip.Prefix
}

func readHost() (*host, error) {
	links, err := rtnl.Links()
	if err != nil {
		return nil, fmt.Errorf("list interfaces: %w", err)
	}

	addresses, err := rtnl.Addresses(nil, netlink.FAMILY_ALL)
	if err != nil {
		return nil, fmt.Errorf("list addresses: %w", err)
	}

	byLink := map[int][]netip.Prefix{}
	for _, a := range addresses {
		addr, _ := netip.AddrFromSlice(a.IP)
		bits, _ := a.Mask.Size()
		byLink[a.LinkIndex] = append(byLink[a.LinkIndex], netip.PrefixFrom(addr.Unmap(), bits))
	}

	h := &host{}
	for _, l := range links {
		a := l.Attrs()
		h.links = append(h.links, link{a.Name, a.Index, a.EncapType == "ether", byLink[a.Index]})
	}

	return h, nil
}

// link returns the named interface, or the zero value.
func (h *host) link(name string) link {
	return h.find(func(l link) bool { return l.name == name })
}

// holder returns the interface that has an address, or the zero value.
func (h *host) holder(addr netip.Addr) link {
	return h.find(func(l link) bool {
		return slices.ContainsFunc(l.addresses, func(p netip.Prefix) bool { return p.Addr() == addr })
	})
}

func (h *host) holds(addr netip.Addr) bool { return h.holder(addr).index != 0 }

// facing returns the Ethernet interface whose network contains an address, or the zero value.
func (h *host) facing(addr netip.Addr) link {
	return h.find(func(l link) bool {
		return l.ethernet && slices.ContainsFunc(l.addresses, func(p netip.Prefix) bool { return p.Contains(addr) })
	})
}

func (h *host) find(matches func(link) bool) link {
	if i := slices.IndexFunc(h.links, matches); i >= 0 {
		return h.links[i]
	}
	return link{}
}

// directs returns the value for Report.Directs.
func (s *source) directs(h *host) map[string]bool {
	vips := map[string]bool{}
	add := func(k lvs.ServiceKey, server netip.Addr) {
		vip := k.Addr.Addr().String()
		if k.Mark == 0 {
			vips[vip] = vips[vip] || h.holds(server) || server.IsLoopback()
		}
	}

	for i := range s.Services {
		add(s.Services[i].ServiceKey, netip.Addr{})
		for _, d := range s.Services[i].Destinations {
			add(s.Services[i].ServiceKey, d.Addr.Addr())
		}
	}

	if s.Config == nil {
		return vips
	}

	for i := range s.Config.VirtualServers {
		v := &s.Config.VirtualServers[i]
		for _, k := range v.Services {
			for n := range v.RealServers {
				add(k, v.RealServers[n].Destination.Addr.Addr())
			}
		}
	}

	for i := range s.Config.VRRP.Instances {
		for _, a := range slices.Concat(s.Config.VRRP.Instances[i].VIPs, s.Config.VRRP.Instances[i].Excluded) {
			add(lvs.ServiceKey{Addr: netip.AddrPortFrom(a.Prefix.Addr(), 0)}, netip.Addr{})
		}
	}

	return vips
}
