package datapath

import (
	"net"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// ingressVirtual flags an interface on which this host is MASTER of a virtual router with its own MAC (INGRESS_VIRTUAL
// in bpf/hook/own_mac.h).
const ingressVirtual = 1 << 48

// virtualMACFlags returns the flag ingressVirtual for each parent of a macvlan that is up and has a VRRP virtual MAC.
// Every command that changes the data path checks this again.
func virtualMACFlags(all []netlink.Link) map[int]uint64 {
	flags := map[int]uint64{}
	for _, link := range all {
		a := link.Attrs()
		if link.Type() == "macvlan" && a.Flags&net.FlagUp != 0 && pins.IsVirtualMAC(a.HardwareAddr) {
			flags[a.ParentIndex] = ingressVirtual
		}
	}

	return flags
}
