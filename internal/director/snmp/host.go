package snmp

import (
	"net"
	"net/netip"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/sys/rtnl"
)

// A Host has the interfaces and addresses of this machine.
type Host struct {
	Links     map[string]Link
	Addresses map[netip.Addr]bool
}

// A Link is a network interface.
type Link struct {
	Index int
	MAC   net.HardwareAddr
}

// ReadHost asks the kernel for the Host.
func ReadHost() (*Host, error) {
	links, err := rtnl.Links()
	if err != nil {
		return nil, err
	}

	addresses, err := rtnl.Addresses(nil, netlink.FAMILY_ALL)
	if err != nil {
		return nil, err
	}

	h := &Host{Links: map[string]Link{}, Addresses: map[netip.Addr]bool{}}
	for _, l := range links {
		h.Links[l.Attrs().Name] = Link{l.Attrs().Index, l.Attrs().HardwareAddr}
	}

	for i := range addresses {
		a, _ := netip.AddrFromSlice(addresses[i].IP)
		h.Addresses[a.Unmap()] = true
	}

	return h, nil
}
