package rtnl

import (
	"encoding/binary"
	"net/netip"
	"syscall"

	"golang.org/x/sys/unix"
)

// A Kind is a bit set of the types of kernel object that a Watcher follows.
type Kind uint8

// The kernel sends no notice for the IPv4 routes that go with a link or an address, or for the
// filters that go with a qdisc or a link. So watch Link and Address too if you watch Route or
// Filter.
const (
	Link      Kind = 1 << iota // also a link's XDP program
	Address                    // also each renewal of an address's lifetime
	Route                      //
	Rule                       //
	Neighbour                  //
	Setting                    // the few sysctls that the kernel reports, such as forwarding and rp_filter
	Filter                     // TC's qdiscs and filters
)

// groups has the multicast groups of each Kind.
var groups = map[Kind][]int{
	Link:      {unix.RTNLGRP_LINK},
	Address:   {unix.RTNLGRP_IPV4_IFADDR, unix.RTNLGRP_IPV6_IFADDR},
	Route:     {unix.RTNLGRP_IPV4_ROUTE, unix.RTNLGRP_IPV6_ROUTE},
	Rule:      {unix.RTNLGRP_IPV4_RULE, unix.RTNLGRP_IPV6_RULE},
	Neighbour: {unix.RTNLGRP_NEIGH},
	Setting:   {unix.RTNLGRP_IPV4_NETCONF, unix.RTNLGRP_IPV6_NETCONF},
	Filter:    {unix.RTNLGRP_TC},
}

// A Change is one netlink notification, such as of a new address or a deleted route. It has just enough detail for a
// Watcher's user to decide whether to list the kernel's objects again.
type Change struct {
	Kind    Kind
	Deleted bool
	Link    int        // the interface's index, for Link, Address, Neighbour and Filter
	Addr    netip.Addr // for Address and Neighbour
}

// parse decodes a netlink notification. A message of an unknown type results in Kind 0.
func parse(m syscall.NetlinkMessage) Change {
	// Message types come in fours: new, delete, get, set.
	c := Change{Deleted: m.Header.Type%4 == unix.RTM_DELLINK%4}
	switch m.Header.Type &^ 3 {
	case unix.RTM_NEWLINK:
		c.Kind = Link
		c.Link = index(m.Data)

	case unix.RTM_NEWADDR:
		c.Kind = Address
		c.Link = index(m.Data)

		// On a point-to-point link IFA_ADDRESS is the peer's. IPv6 has IFA_LOCAL only there.
		c.Addr = address(m.Data, unix.SizeofIfAddrmsg, unix.IFA_LOCAL)
		if !c.Addr.IsValid() {
			c.Addr = address(m.Data, unix.SizeofIfAddrmsg, unix.IFA_ADDRESS)
		}

	case unix.RTM_NEWROUTE:
		c.Kind = Route

	case unix.RTM_NEWRULE:
		c.Kind = Rule

	case unix.RTM_NEWNEIGH:
		c.Kind = Neighbour
		c.Link = index(m.Data)
		c.Addr = address(m.Data, unix.SizeofNdMsg, unix.NDA_DST)

	case unix.RTM_NEWNETCONF:
		c.Kind = Setting

	case unix.RTM_NEWQDISC, unix.RTM_NEWTFILTER:
		c.Kind = Filter
		c.Link = index(m.Data)
	}

	return c
}

// index returns the interface's index, which ifinfomsg, ifaddrmsg, ndmsg and tcmsg all have at offset 4.
func index(data []byte) int {
	if len(data) < 8 {
		return 0
	}
	return int(binary.NativeEndian.Uint32(data[4:]))
}

// address returns the IP address in the netlink attribute of the given type, or the zero Addr. The attributes follow a
// header of the given size.
func address(data []byte, header int, attribute uint16) netip.Addr {
	for at := header; at+unix.SizeofRtAttr <= len(data); {
		size := int(binary.NativeEndian.Uint16(data[at:]))
		if size < unix.SizeofRtAttr || at+size > len(data) {
			break
		}

		if binary.NativeEndian.Uint16(data[at+2:]) == attribute {
			addr, _ := netip.AddrFromSlice(data[at+unix.SizeofRtAttr : at+size])
			return addr
		}

		at += (size + unix.RTA_ALIGNTO - 1) &^ (unix.RTA_ALIGNTO - 1)
	}

	return netip.Addr{}
}
