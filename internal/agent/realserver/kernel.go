package realserver

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"net"
	"net/netip"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/sys/rtnl"
	"github.com/drover-lvs/drover/internal/sys/sysctl"
)

// kernel implements host for the calling thread's network namespace. Both /proc/sys/net and netlink act on the
// namespace of the calling thread.
type kernel struct{}

func (kernel) sysctl(name string) (string, error) { return sysctl.Get(name) }

func (kernel) setSysctl(name, value string) error { return sysctl.Set(name, value) }

func (kernel) vips() ([]netip.Addr, error) {
	lo := &netlink.Device{LinkAttrs: netlink.LinkAttrs{Index: 1}} // in every namespace
	addrs, err := rtnl.Addresses(lo, netlink.FAMILY_ALL)
	if err != nil {
		return nil, fmt.Errorf("list addresses of lo: %w", err)
	}

	var vips []netip.Addr
	for _, a := range addrs {
		vip, ok := netip.AddrFromSlice(a.IP)
		if ones, bits := a.Mask.Size(); ok && ones == bits && !vip.Unmap().IsLoopback() {
			vips = append(vips, vip.Unmap())
		}
	}

	return vips, nil
}

// An iface is an interface with its addresses.
type iface struct {
	*netlink.LinkAttrs
	addresses []netlink.Addr
}

// listInterfaces asks the kernel twice, however many interfaces there are.
func listInterfaces() ([]iface, error) {
	links, errLinks := rtnl.Links()
	addresses, errAddresses := rtnl.Addresses(nil, netlink.FAMILY_ALL)
	if err := cmp.Or(errLinks, errAddresses); err != nil {
		return nil, fmt.Errorf("list interfaces: %w", err)
	}

	byLink := map[int][]netlink.Addr{}
	for _, a := range addresses {
		byLink[a.LinkIndex] = append(byLink[a.LinkIndex], a)
	}

	all := make([]iface, len(links))
	for i, link := range links {
		all[i] = iface{link.Attrs(), byLink[link.Attrs().Index]}
	}

	return all, nil
}

func (kernel) addVIP(vip netip.Addr) error {
	lo, err := netlink.LinkByName("lo")
	if err != nil {
		return fmt.Errorf("find lo: %w", err)
	}

	if err := netlink.AddrAdd(lo, vipAddr(vip)); err != nil && !errors.Is(err, unix.EEXIST) {
		return fmt.Errorf("add %v to lo: %w", vip, err)
	}

	return nil
}

func (kernel) deleteVIP(vip netip.Addr) error {
	lo, err := netlink.LinkByName("lo")
	if err != nil {
		return fmt.Errorf("find lo: %w", err)
	}

	if err := netlink.AddrDel(lo, vipAddr(vip)); err != nil && !errors.Is(err, unix.EADDRNOTAVAIL) {
		return fmt.Errorf("delete %v from lo: %w", vip, err)
	}

	return nil
}

// vipAddr returns the VIP as a host address for netlink. An IPv6 VIP is deprecated from the start (RFC 4862, Section
// 5.5.4): replies use it, but the server's own connections never choose it as their source.
func vipAddr(vip netip.Addr) *netlink.Addr {
	addr := &netlink.Addr{IPNet: &net.IPNet{
		IP:   vip.AsSlice(),
		Mask: net.CIDRMask(vip.BitLen(), vip.BitLen()),
	}}

	if vip.Is6() {
		addr.Flags = unix.IFA_F_NODAD | unix.IFA_F_NOPREFIXROUTE
		addr.ValidLft = math.MaxUint32
		addr.PreferedLft = 0
	}

	return addr
}
