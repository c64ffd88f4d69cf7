package realserver

import (
	"fmt"
	"net"
	"net/netip"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/pins"
)

// drift names what of a Config is not true any more, a sentence each. It looks at little, as it is asked twice a second.
func drift(h host, cfg Config) ([]string, error) {
	var found []string
	if slices.ContainsFunc(cfg.VIPs, netip.Addr.Is4) {
		for _, s := range arpSysctls {
			value, err := h.sysctl(s.name)
			if err != nil {
				return nil, err
			}
			// A greater value is stricter, and somebody's own.
			if is, err := strconv.Atoi(value); err != nil || is < s.least {
				found = append(found, fmt.Sprintf("%s was %s, and is %d again", filepath.Base(s.name), value, s.least))
			}
		}
	}
	held, err := h.vips()
	if err != nil {
		return nil, err
	}
	for _, vip := range cfg.VIPs {
		if !slices.Contains(held, vip) {
			found = append(found, fmt.Sprintf("%v was gone from lo, and is back", vip))
		}
	}
	return found, nil
}

// elsewhere names interfaces other than lo that hold a VIP: this machine answers ARP for it there. On a server that is a
// director too, that is right.
func elsewhere(vips []netip.Addr, ours []string) ([]string, error) {
	if pins.HasDirector() {
		return nil, nil
	}
	links, err := netlink.LinkList()
	if err != nil {
		return nil, fmt.Errorf("list interfaces: %w", err)
	}
	var found []string
	for _, link := range links {
		name := link.Attrs().Name
		if link.Attrs().Flags&net.FlagLoopback != 0 || slices.Contains(ours, name) {
			continue
		}
		addresses, err := netlink.AddrList(link, netlink.FAMILY_ALL)
		if err != nil {
			continue // the interface has gone
		}
		for _, a := range addresses {
			if ip, ok := netip.AddrFromSlice(a.IP); ok && slices.Contains(vips, ip.Unmap()) {
				found = append(found, fmt.Sprintf("%v is on %s too: this machine answers ARP for it, and takes the director's clients away; run: ip address delete %v dev %s", ip.Unmap(), name, a.IPNet, name))
			}
		}
	}
	return found, nil
}
