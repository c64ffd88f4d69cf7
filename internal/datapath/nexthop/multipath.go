package nexthop

import (
	"encoding/binary"
	"fmt"
	"net/netip"

	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// multipathDevices returns the interfaces of all next hops, of those routes to the addresses that have several. A plain
// lookup names only one of them.
func (r *routes) multipathDevices(addresses []netip.Addr) (devices []int, err error) {
	if err := r.open(); err != nil {
		return nil, err
	}

	requests := make([]*nl.NetlinkRequest, len(addresses))
	for i, addr := range addresses {
		requests[i] = routeRequest(addr, unix.RTM_F_FIB_MATCH)
	}
	replies, err := r.kernel.query(requests)
	if err != nil {
		return nil, fmt.Errorf("look up routes: %w", err)
	}

	for _, reply := range replies {
		if len(reply.message) < unix.SizeofRtMsg { // there is no route
			continue
		}

		attributes, _ := nl.ParseRouteAttr(reply.message[unix.SizeofRtMsg:]) // truncated attributes count as absent
		for _, attribute := range attributes {
			if attribute.Attr.Type == unix.RTA_MULTIPATH {
				devices = append(devices, nextHopDevices(attribute.Value)...)
			}
		}
	}
	return devices, nil
}

// nextHopDevices reads a list of struct rtnexthop, which has its length at offset 0 and its interface at offset 4.
func nextHopDevices(list []byte) (devices []int) {
	for len(list) >= unix.SizeofRtNexthop {
		devices = append(devices, int(binary.NativeEndian.Uint32(list[4:])))

		length := int(binary.NativeEndian.Uint16(list))
		list = list[min(max(length, unix.SizeofRtNexthop), len(list)):]
	}

	return devices
}
