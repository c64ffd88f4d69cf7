package nexthop

import (
	"encoding/binary"
	"fmt"
	"net/netip"

	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// routes caches the kernel's route lookups, which all go over one netlink socket. The zero value is ready to use.
type routes struct {
	kernel  *rtnetlink
	found   map[netip.Addr]route
	devices map[int]uint32 // flags (IFF_*) by interface index
}

// A route is the result of one route lookup.
type route struct {
	kind    uint8 // unix.RTN_*; 0: there is none
	device  int   // interface index
	gateway netip.Addr
	source  netip.Addr // the preferred source address
	err     error
}

// to returns the route to an address.
func (r *routes) to(addr netip.Addr) route {
	if _, ok := r.found[addr]; !ok {
		if err := r.fetch([]netip.Addr{addr}); err != nil {
			return route{err: err}
		}
	}
	return r.found[addr]
}

// fetch looks up the routes to many addresses at once.
func (r *routes) fetch(addresses []netip.Addr) error {
	if err := r.open(); err != nil {
		return err
	}

	if len(r.found) == 0 {
		r.found = make(map[netip.Addr]route, len(addresses))
	}

	unknown := make([]netip.Addr, 0, len(addresses))
	requests := make([]*nl.NetlinkRequest, 0, len(addresses))
	for _, addr := range addresses {
		if _, ok := r.found[addr]; !ok {
			unknown = append(unknown, addr)
			requests = append(requests, routeRequest(addr, 0))
		}
	}

	replies, err := r.kernel.query(requests)
	if err != nil {
		return fmt.Errorf("look up routes: %w", err)
	}

	for i, addr := range unknown {
		known := parseRoute(replies[i].message)
		if err := replies[i].err; err != nil {
			known.err = fmt.Errorf("look up the route to %s: %w", addr, err)
		}
		r.found[addr] = known
	}

	return nil
}

func routeRequest(addr netip.Addr, flags uint32) *nl.NetlinkRequest {
	family := uint8(unix.AF_INET6)
	if addr.Is4() {
		family = unix.AF_INET
	}

	request := nl.NewNetlinkRequest(unix.RTM_GETROUTE, 0)
	request.AddData(&nl.RtMsg{RtMsg: unix.RtMsg{Family: family, Dst_len: uint8(addr.BitLen()), Flags: flags}})
	request.AddData(nl.NewRtAttr(unix.RTA_DST, addr.AsSlice()))

	return request
}

// parseRoute reads a struct rtmsg (type at offset 7) and its attributes, in the machine's byte order.
func parseRoute(message []byte) route {
	if len(message) < unix.SizeofRtMsg {
		return route{}
	}

	r := route{kind: message[7]}
	attributes, _ := nl.ParseRouteAttr(message[unix.SizeofRtMsg:]) // truncated attributes count as absent
	for _, attribute := range attributes {
		value := attribute.Value
		switch attribute.Attr.Type {
		case unix.RTA_OIF:
			if len(value) >= 4 {
				r.device = int(binary.NativeEndian.Uint32(value))
			}
		case unix.RTA_GATEWAY:
			r.gateway, _ = netip.AddrFromSlice(value)
		case unix.RTA_VIA: // of IPv4 over an IPv6 gateway, RFC 5549: the family, then the address
			if len(value) > 2 {
				r.gateway, _ = netip.AddrFromSlice(value[2:])
			}
		case unix.RTA_PREFSRC:
			r.source, _ = netip.AddrFromSlice(value)
		}
	}

	return r
}

func (r *routes) open() (err error) {
	if r.kernel != nil {
		return nil
	}

	if r.kernel, err = openRtnetlink(); err != nil {
		return fmt.Errorf("ask the kernel for routes: %w", err)
	}

	r.found = map[netip.Addr]route{}
	r.devices = map[int]uint32{}
	return nil
}

// close closes the socket and empties the cache.
func (r *routes) close() {
	if r.kernel != nil {
		r.kernel.close()
	}
	*r = routes{}
}

// flags returns an interface's IFF_* flags, which struct ifinfomsg has at offset 8.
func (r *routes) flags(index int) (uint32, error) {
	if flags, ok := r.devices[index]; ok {
		return flags, nil
	}

	request := nl.NewNetlinkRequest(unix.RTM_GETLINK, 0)
	info := nl.NewIfInfomsg(unix.AF_UNSPEC)
	info.Index = int32(index)
	request.AddData(info)

	message, err := r.kernel.queryOne(request)
	if err != nil {
		return 0, err
	}
	if len(message) < unix.SizeofIfInfomsg {
		return 0, fmt.Errorf("interface message of %d bytes", len(message))
	}

	r.devices[index] = binary.NativeEndian.Uint32(message[8:])
	return r.devices[index], nil
}

// nextHopTo returns the neighbour through which addr is reached, or nil if the route needs no neighbour resolution.
func (r *routes) nextHopTo(addr netip.Addr) (*nextHop, error) {
	route := r.to(addr)
	if route.err != nil || route.kind != unix.RTN_UNICAST {
		return nil, route.err
	}

	flags, err := r.flags(route.device)
	if err != nil {
		return nil, fmt.Errorf("look up the route to %s: %w", addr, err)
	}
	if flags&(unix.IFF_NOARP|unix.IFF_LOOPBACK) != 0 {
		return nil, nil
	}

	hop := &nextHop{addr: addr, link: route.device}
	if route.gateway.IsValid() {
		hop.addr = route.gateway
	}

	return hop, nil
}

// isLocal reports whether the kernel delivers packets for addr locally: it is one of this host's addresses, or a local
// route covers it (`ip route add local 192.0.2.0/24 dev lo`).
func (r *routes) isLocal(addr netip.Addr) bool { return r.to(addr).kind == unix.RTN_LOCAL }

// sourceTo returns the kernel's preferred source address for sending to addr, or the zero Addr.
func (r *routes) sourceTo(addr netip.Addr) netip.Addr {
	if route := r.to(addr); route.kind == unix.RTN_UNICAST {
		return route.source
	}
	return netip.Addr{}
}
