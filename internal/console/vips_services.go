package console

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/sys/rtnl"
)

// serviceVIPsInterval is longer than upkeepInterval, because the director reads all services for each answer.
const serviceVIPsInterval = 10 * time.Second

// serviceVIPs are the addresses that the data path balances, whatever has put them on this host: static_ipaddress, a
// script, or the agent of a real server or database.
type serviceVIPs struct {
	balanced []netip.Prefix
	own      []netip.Addr // A service on the host's own address must not lock the administrators out.
}

// contains reports whether a local address is a VIP. s may be nil.
func (s *serviceVIPs) contains(local netip.Addr) bool {
	if s == nil || local.IsLoopback() || slices.Contains(s.own, local) {
		return false
	}
	return slices.ContainsFunc(s.balanced, func(p netip.Prefix) bool { return p.Contains(local) })
}

// learnServiceVIPs fetches the VIPs of the data path. After an error, the previous list stays.
func (c *Console) learnServiceVIPs(ctx context.Context) {
	if c.options.OnVIPs {
		return
	}

	balanced, err := c.fetchBalanced(ctx)
	routers, vrrpErr := fetchList[status.RouterStatus](ctx, c, "/v1/vrrp")
	own, hostErr := ownAddresses()
	if err = cmp.Or(err, vrrpErr, hostErr); err != nil {
		c.options.Log.Debug("Can't learn the VIPs of the services", "error", err)
		return
	}

	for i := range routers {
		if routers[i].IsOwner() {
			own = append(own, routers[i].Addresses...)
		}
	}

	c.serviceVIPs.Store(&serviceVIPs{balanced: balanced, own: own})
	if len(balanced) > 0 {
		c.explainVIPs()
	}
}

// fetchBalanced returns the addresses of the services, and the destinations of the rules that mark packets for them.
func (c *Console) fetchBalanced(ctx context.Context) (balanced []netip.Prefix, _ error) {
	services, err := fetchList[struct{ VIP netip.Addr }](ctx, c, "/v1/vips")
	if err != nil {
		return nil, err
	}

	for _, s := range services {
		balanced = append(balanced, netip.PrefixFrom(s.VIP, s.VIP.BitLen()))
	}

	// On ip_vs, the marks come from the firewall.
	marks, err := fetchList[struct{ Destination string }](ctx, c, "/v1/marks")
	if err != nil && !errors.Is(err, errNotInDataPath) {
		return nil, err
	}

	for _, m := range marks {
		if vip, err := netip.ParseAddr(m.Destination); err == nil {
			balanced = append(balanced, netip.PrefixFrom(vip, vip.BitLen()))
		} else if network, err := netip.ParsePrefix(m.Destination); err == nil && network.Bits() > 0 {
			balanced = append(balanced, network)
		}
	}

	return balanced, nil
}

// ownAddresses returns the host's addresses, without those that are set up as VIPs are: on lo or a dummy device, or
// beside an interface's first address without a network of their own.
func ownAddresses() ([]netip.Addr, error) {
	links, err := rtnl.Links()
	ipv4, ipv4Err := rtnl.Addresses(nil, netlink.FAMILY_V4)
	ipv6, ipv6Err := rtnl.Addresses(nil, netlink.FAMILY_V6)
	if err = cmp.Or(err, ipv4Err, ipv6Err); err != nil {
		return nil, err
	}

	isVirtual := map[int]bool{}
	for _, link := range links {
		isVirtual[link.Attrs().Index] = link.Attrs().Flags&net.FlagLoopback != 0 || link.Type() == "dummy"
	}

	// The kernel lists the newest IPv6 address first.
	slices.Reverse(ipv6)
	return slices.Concat(ownAmong(ipv4, isVirtual), ownAmong(ipv6, isVirtual)), nil
}

// ownAmong is ownAddresses for the addresses of one family, the oldest first. isVirtual goes by interface index.
func ownAmong(addresses []netlink.Addr, isVirtual map[int]bool) (own []netip.Addr) {
	hasFirst := map[int]bool{}
	isVIP := map[netip.Addr]bool{}

	for _, a := range addresses {
		address, _ := netip.AddrFromSlice(a.IP)
		address = address.Unmap()
		ones, bits := a.Mask.Size()
		hasOwnNetwork := ones < bits && a.Flags&unix.IFA_F_SECONDARY == 0

		switch {
		case isVirtual[a.LinkIndex]:
			isVIP[address] = true
		case address.IsLinkLocalUnicast():
			own = append(own, address)
		case hasOwnNetwork, !hasFirst[a.LinkIndex]:
			own = append(own, address)
			hasFirst[a.LinkIndex] = true
		}
	}

	// A real server has its VIP both on lo and as the first address of its tunnel.
	return slices.DeleteFunc(own, func(a netip.Addr) bool { return isVIP[a] })
}
