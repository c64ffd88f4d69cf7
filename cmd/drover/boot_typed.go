package main

import (
	"context"
	"fmt"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/director"
	"github.com/drover-lvs/drover/internal/directord"
	"github.com/drover-lvs/drover/internal/lvs"
)

// A typedTable shows of a table what people have typed: the director makes its own again from its configuration, and
// would take what was restored for somebody else's.
type typedTable struct {
	savedTable
	managed map[lvs.ServiceKey][]netip.AddrPort
	routers []netip.Addr // VIPs of virtual routers, which bring them and say who has them
}

func onlyTyped(ctx context.Context, env *environment, t savedTable) (*typedTable, error) {
	typed := &typedTable{savedTable: t}
	if snapshot, err := askDirector(ctx); err == nil { // else none runs
		for _, r := range snapshot.VRRP {
			typed.routers = append(typed.routers, r.Addresses...)
		}
	}
	state, err := directord.LastState(env.getenv)
	if err == nil {
		typed.managed, err = director.Managed(state)
	}
	return typed, err
}

// Services leaves out the director's servers, and its services where nobody has added another server to them.
func (t *typedTable) Services() ([]lvs.ServiceState, error) {
	all, err := t.savedTable.Services()
	var typed []lvs.ServiceState
	for _, s := range all {
		ours, managed := t.managed[s.ServiceKey]
		s.Destinations = slices.DeleteFunc(slices.Clone(s.Destinations), func(d lvs.Destination) bool {
			return slices.Contains(ours, d.Addr)
		})
		if !managed || len(s.Destinations) > 0 {
			typed = append(typed, s)
		}
	}
	return typed, err
}

// Standby leaves out the VIPs of virtual routers.
func (t *typedTable) Standby() ([]netip.Addr, error) {
	vips, err := t.savedTable.Standby()
	return slices.DeleteFunc(vips, func(a netip.Addr) bool { return slices.Contains(t.routers, a) }), err
}

// addresses gives the commands that put the VIPs of these services on the interfaces where they are now. A VIP has the
// length of a single host: all else is the network's own configuration.
func (t *typedTable) addresses() ([]string, error) {
	services, err := t.Services()
	if err != nil {
		return nil, err
	}
	marks, err := t.Marks()
	if err != nil {
		return nil, err
	}
	vips := map[netip.Addr]bool{}
	for _, s := range services {
		vips[s.Addr.Addr()] = true
	}
	for _, m := range marks {
		if m.Destination.IsSingleIP() {
			vips[m.Destination.Addr()] = true
		}
	}
	for _, vip := range t.routers {
		delete(vips, vip)
	}
	return addressLines(vips)
}

func addressLines(vips map[netip.Addr]bool) ([]string, error) {
	links, err := netlink.LinkList()
	if err != nil {
		return nil, fmt.Errorf("list the interfaces: %w", err)
	}
	var lines []string
	for _, link := range links {
		if link.Attrs().Name == "lo" {
			continue // a real server's, or the host's own
		}
		held, err := netlink.AddrList(link, netlink.FAMILY_ALL)
		if err != nil {
			return nil, fmt.Errorf("list the addresses of %s: %w", link.Attrs().Name, err)
		}
		for _, a := range held {
			ip, _ := netip.AddrFromSlice(a.IP)
			if ones, bits := a.Mask.Size(); ones == bits && vips[ip.Unmap()] {
				lines = append(lines, "ip address add "+a.IPNet.String()+" dev "+link.Attrs().Name)
			}
		}
	}
	return lines, nil
}
