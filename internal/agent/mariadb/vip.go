package mariadb

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/sys/rtnl"
	"github.com/drover-lvs/drover/internal/sys/sysctl"
)

// A VIP on lo would keep this machine's own clients from ever reaching the director. So a database
// VIP is local only for packets that arrive from the network:
//
//	ip route add local VIP dev lo table 3306
//	ip rule add pref 3305 to VIP iif lo lookup main      # our own packets leave
//	ip rule add pref 3306 to VIP ipproto tcp lookup 3306 # and ICMP, but not ARP, which so gets no answer
//
// IPv4 also needs the address, to send replies from it, and must accept our own packets when the
// director sends them back:
//
//	ip route add throw VIP table local                   # hides the route that comes with the address
//	ip address add VIP/32 dev lo scope host
//	sysctl net.ipv4.conf.eth0.accept_local=1
//
// While this machine is also the active director, its data path balances local clients. They must
// not use the VIP as their source, so this replaces the throw route:
//
//	ip route prepend local VIP dev lo table local src ADDRESS
const (
	vipTable = 3306
	loopback = 1 // the index of lo
)

// holdVIPs sets up the routes, rules and addresses for the database VIPs in the configuration c,
// and removes those of VIPs that c no longer has. A nil c removes all. It returns the device that
// needs accept_local, or "".
func holdVIPs(state string, c *Config) (device string, _ error) {
	if c == nil {
		c = &Config{}
	}

	addresses, err := rtnl.Addresses(nil, netlink.FAMILY_ALL)
	if err != nil {
		return "", fmt.Errorf("list addresses: %w", err)
	}

	var errs []error
	routes, err := rtnl.Routes(netlink.FAMILY_ALL, &netlink.Route{Table: vipTable, Type: unix.RTN_LOCAL},
		netlink.RT_FILTER_TABLE|netlink.RT_FILTER_TYPE)
	if err != nil {
		return "", fmt.Errorf("list routes: %w", err)
	}

	for _, route := range routes {
		if vip, _ := netip.AddrFromSlice(route.Dst.IP); !slices.Contains(c.VIPs, vip.Unmap()) {
			errs = append(errs, removeVIP(vip.Unmap()))
		}
	}

	var own net.IP
	for _, a := range addresses {
		if slices.ContainsFunc(c.VIPs, netip.Addr.Is4) &&
			slices.ContainsFunc(c.Members, func(m Member) bool { return a.IP.Equal(m.Address.AsSlice()) }) {
			if link, err := netlink.LinkByIndex(a.LinkIndex); err == nil {
				device = link.Attrs().Name
				own = a.IP.To4()
			}
		}
	}

	for _, vip := range c.VIPs {
		i := slices.IndexFunc(addresses, func(a netlink.Addr) bool {
			return a.LinkIndex != loopback && a.IP.Equal(vip.AsSlice())
		})
		if i < 0 {
			errs = append(errs, addVIP(vip, &netlink.Route{Type: unix.RTN_THROW}))
			continue
		}

		front := &netlink.Route{Type: unix.RTN_LOCAL, LinkIndex: loopback, Scope: netlink.SCOPE_HOST, Src: own}
		errs = append(errs, addVIP(vip, front), forgetDirector(vip, addresses[i].LinkIndex))
	}

	return device, errors.Join(append(errs, acceptLocal(state, device))...)
}

// setFront inserts a route (front) for an IPv4 VIP (host) into the routing table "local", ahead of
// the kernel's own route. It then removes the route that an earlier call put there, so that no
// packet takes the kernel's. If front is nil, it only removes.
func setFront(host *net.IPNet, front *netlink.Route) error {
	if front != nil {
		front.Table = unix.RT_TABLE_LOCAL
		front.Dst = host
		front.Protocol = unix.RTPROT_KERNEL

		// Without NLM_F_EXCL or NLM_F_APPEND, it goes first.
		if err := netlink.RouteAddEcmp(front); err != nil && !errors.Is(err, unix.EEXIST) {
			return err
		}
	}

	routes, err := rtnl.Routes(netlink.FAMILY_V4, &netlink.Route{Table: unix.RT_TABLE_LOCAL, Dst: host},
		netlink.RT_FILTER_TABLE|netlink.RT_FILTER_DST)
	for _, r := range routes {
		ours := r.Type == unix.RTN_THROW || r.LinkIndex == loopback && !r.Src.Equal(host.IP)
		if ours && (front == nil || r.Type != front.Type) {
			err = errors.Join(err, netlink.RouteDel(&r))
		}
	}

	return err
}

// forgetDirector deletes the neighbour entry of a VIP that this machine has itself. The entry has
// the previous director's MAC, and local clients would send there as soon as the VIP leaves again,
// before that director has taken over.
func forgetDirector(vip netip.Addr, link int) error {
	err := netlink.NeighDel(&netlink.Neigh{LinkIndex: link, IP: vip.AsSlice()})
	if err != nil && !errors.Is(err, unix.ENOENT) && !errors.Is(err, unix.ENODEV) {
		return fmt.Errorf("delete the neighbour entry of %s: %w", vip, err)
	}
	return nil
}

// A vipStep adds or removes one of a VIP's routes, rules or addresses, as listed at vipTable.
type vipStep struct{ add, remove func() error }

func vipSteps(vip netip.Addr, front *netlink.Route) []vipStep {
	host := &net.IPNet{IP: vip.AsSlice(), Mask: net.CIDRMask(vip.BitLen(), vip.BitLen())}
	rule := func(priority, table, protocol int, from string) vipStep {
		r := netlink.NewRule()
		r.Dst = host
		r.Priority = priority
		r.Table = table
		r.IPProto = protocol
		r.IifName = from
		r.Protocol = unix.RTPROT_KERNEL // systemd-networkd deletes the rules and routes of anybody else

		return vipStep{func() error { return netlink.RuleAdd(r) }, func() error { return netlink.RuleDel(r) }}
	}

	local := &netlink.Route{
		Table:     vipTable,
		Dst:       host,
		Type:      unix.RTN_LOCAL,
		LinkIndex: loopback,
		Scope:     netlink.SCOPE_HOST,
		Protocol:  unix.RTPROT_KERNEL,
	}

	steps := []vipStep{
		{func() error { return netlink.RouteAdd(local) }, func() error { return netlink.RouteDel(local) }},
		rule(vipTable-1, unix.RT_TABLE_MAIN, 0, "lo"),
		rule(vipTable, vipTable, unix.IPPROTO_TCP, ""),
	}

	if vip.Is6() {
		return append(steps, rule(vipTable, vipTable, unix.IPPROTO_ICMPV6, ""))
	}

	lo := &netlink.Device{LinkAttrs: netlink.LinkAttrs{Index: loopback, Name: "lo"}}
	address := &netlink.Addr{IPNet: host, Scope: unix.RT_SCOPE_HOST}

	return append(steps,
		rule(vipTable, vipTable, unix.IPPROTO_ICMP, ""),
		vipStep{func() error { return setFront(host, front) }, func() error { return setFront(host, nil) }},
		vipStep{func() error { return netlink.AddrAdd(lo, address) }, func() error { return netlink.AddrDel(lo, address) }})
}

func addVIP(vip netip.Addr, front *netlink.Route) error {
	for _, step := range vipSteps(vip, front) {
		if err := step.add(); err != nil && !errors.Is(err, unix.EEXIST) {
			return fmt.Errorf("add %s: %w", vip, err)
		}
	}
	return nil
}

func removeVIP(vip netip.Addr) error {
	for _, step := range slices.Backward(vipSteps(vip, nil)) {
		err := step.remove()
		if err != nil &&
			!errors.Is(err, unix.ENOENT) &&
			!errors.Is(err, unix.ESRCH) &&
			!errors.Is(err, unix.EADDRNOTAVAIL) {
			return fmt.Errorf("remove %s: %w", vip, err)
		}
	}

	return nil
}

// acceptLocal turns the sysctl accept_local on for the given device, unless that is "". It turns it
// off on any other device where an earlier call turned it on. An empty file in the given folder
// (state) marks each device that it has changed.
func acceptLocal(state, device string) error {
	const mark = "accept_local."
	setting := func(device string) string { return "net/ipv4/conf/" + device + "/accept_local" }

	files, err := os.ReadDir(state)
	if err != nil {
		return err
	}

	for _, f := range files {
		if old, ok := strings.CutPrefix(f.Name(), mark); ok && old != device {
			if err := sysctl.Set(setting(old), "0"); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
			if err := os.Remove(filepath.Join(state, f.Name())); err != nil {
				return err
			}
		}
	}

	if now, _ := sysctl.Get(setting(device)); device == "" || now == "1" {
		return nil
	}

	return errors.Join(os.WriteFile(filepath.Join(state, mark+device), nil, 0o600), sysctl.Set(setting(device), "1"))
}
