package announce

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

const forever = 1<<32 - 1 // the kernel's infinite address lifetime (INFINITY_LIFE_TIME)

// ifaProto is IFA_PROTO of Linux 5.18. A test changes it to play an older kernel.
var ifaProto uint16 = 11

// An addressID holds the fields by which the kernel distinguishes addresses.
type addressID struct {
	index       int
	local, peer netip.Addr // the same, unless it has a peer
	bits        int        // the peer's prefix length, if it has one
}

func (a *Address) id(index int) addressID {
	if a.Peer.IsValid() {
		return addressID{index, a.Prefix.Addr(), a.Peer.Addr(), a.Peer.Bits()}
	}
	return addressID{index, a.Prefix.Addr(), a.Prefix.Addr(), a.Prefix.Bits()}
}

// An entry is an address as the kernel reports it.
type entry struct {
	addressID
	flags   uint32
	marked  bool          // with ownProtocol
	valid   time.Duration // what is left of its lifetime
	created uint32        // in hundredths of a second since the boot
}

func (e *entry) permanent() bool { return e.flags&unix.IFA_F_PERMANENT != 0 }

// listAddresses returns the addresses of all interfaces. On an error, it also returns the addresses read so far.
func listAddresses() (map[addressID]entry, error) {
	messages, err := dump(unix.RTM_GETADDR, unix.AF_UNSPEC, unix.SizeofIfAddrmsg, func(m []byte) bool {
		return m[0] == unix.AF_INET || m[0] == unix.AF_INET6
	})
	if err != nil {
		err = fmt.Errorf("list the addresses: %w", err)
	}

	all := make(map[addressID]entry, len(messages))
	for _, m := range messages {
		e := parseEntry(m)
		all[e.addressID] = e
		if e.marked {
			kernelMarks.Store(true)
		}
	}

	readMarks(all)
	return all, err
}

func parseEntry(message []byte) (e entry) {
	header := nl.DeserializeIfAddrmsg(message)
	attributes := message[unix.SizeofIfAddrmsg:]
	e.index = int(header.Index)
	e.bits = int(header.Prefixlen)
	e.flags = uint32(header.Flags)
	e.peer, _ = netip.AddrFromSlice(attribute(attributes, unix.IFA_ADDRESS))
	e.local, _ = netip.AddrFromSlice(attribute(attributes, unix.IFA_LOCAL))
	if !e.local.IsValid() {
		e.local = e.peer
	}

	if b := attribute(attributes, unix.IFA_FLAGS); len(b) == 4 {
		e.flags = binary.NativeEndian.Uint32(b)
	}

	if b := attribute(attributes, unix.IFA_CACHEINFO); len(b) >= 12 {
		e.created = binary.NativeEndian.Uint32(b[8:])
		e.valid = time.Duration(binary.NativeEndian.Uint32(b[4:])) * time.Second
	}

	e.marked = bytes.Equal(attribute(attributes, ifaProto), []byte{ownProtocol})
	return e
}

// message returns the body of a netlink request that identifies the address: its interface, prefix, peer and scope.
func (id addressID) message(scope int) []byte {
	header := nl.NewIfAddrmsg(unix.AF_INET)
	if id.local.Is6() {
		header.Family = unix.AF_INET6
	}

	header.Index = uint32(id.index)
	header.Prefixlen = uint8(id.bits)
	header.Scope = uint8(scope)

	m := appendAttribute(bytes.Clone(header.Serialize()), unix.IFA_LOCAL, id.local.AsSlice())
	return appendAttribute(m, unix.IFA_ADDRESS, id.peer.AsSlice())
}

func (id addressID) deletion() request { return request{unix.RTM_DELADDR, 0, id.message(0)} }

// routeDeletion returns the request that deletes the kernel's route for an IPv6 address.
func (id addressID) routeDeletion() request {
	header := nl.NewRtDelMsg()
	header.Family = unix.AF_INET6
	header.Dst_len = uint8(id.bits)
	header.Protocol = unix.RTPROT_KERNEL

	m := appendAttribute(bytes.Clone(header.Serialize()), unix.RTA_DST, id.local.AsSlice())
	m = appendAttribute(m, unix.RTA_OIF, nl.Uint32Attr(uint32(id.index)))

	return request{unix.RTM_DELROUTE, 0, m}
}

// message returns the netlink message that adds or renews the address. It sets IFA_PROTO to mark
// the address as Drover's. It skips duplicate address detection, because the previous master may
// still have the address for a moment.
func (a *Lease) message(index int, flags uint32) []byte {
	m := a.id(index).message(a.Scope)
	if a.Prefix.Addr().Is6() {
		flags |= unix.IFA_F_NODAD
	}
	if a.Broadcast.IsValid() {
		m = appendAttribute(m, unix.IFA_BROADCAST, a.Broadcast.AsSlice())
	}
	if a.Label != "" {
		m = appendAttribute(m, unix.IFA_LABEL, nl.ZeroTerminated(a.Label))
	}
	if a.Metric > 0 {
		m = appendAttribute(m, unix.IFA_RT_PRIORITY, nl.Uint32Attr(uint32(a.Metric)))
	}

	var lifetimes nl.IfaCacheInfo
	lifetimes.Valid, lifetimes.Prefered = a.lifetimes()
	m = appendAttribute(m, unix.IFA_CACHEINFO, lifetimes.Serialize())
	m = appendAttribute(m, unix.IFA_FLAGS, nl.Uint32Attr(flags|uint32(a.Flags)))

	return appendAttribute(m, int(ifaProto), []byte{ownProtocol})
}

// lifetimes returns valid_lft and preferred_lft in seconds. preferred_lft keeps counting down across renewals, and
// never exceeds valid_lft.
func (a *Lease) lifetimes() (valid, preferred uint32) {
	valid = forever
	if a.Lifetime > 0 {
		valid = uint32(a.Lifetime / time.Second)
	}
	if a.Expires {
		return valid, min(uint32(max(a.Preferred-a.Age, 0)/time.Second), valid)
	}

	return valid, valid
}

// ownIPv6 returns the IPv6 addresses that are not VIPs.
func ownIPv6(there map[addressID]entry) (own []netip.Addr) {
	for _, e := range there {
		if e.local.Is6() && (e.permanent() || !e.marked) {
			own = append(own, e.local)
		}
	}
	return own
}

// deprecateBeside marks an IPv6 VIP as deprecated, so that this host doesn't pick it as the source
// of its own connections. It does so for a /128, and for a VIP with a lifetime whose subnet has
// another of the host's addresses (own). A VIP that is alone in a larger subnet stays preferred, or
// the kernel would pick an address of another interface.
func (a *Lease) deprecateBeside(own []netip.Addr) {
	addr := a.Prefix.Addr()
	beside := func(x netip.Addr) bool { return x != addr && a.Prefix.Contains(x) }
	if !addr.Is6() || a.Expires {
		return
	}

	if a.Prefix.IsSingleIP() || a.Lifetime > 0 && slices.ContainsFunc(own, beside) {
		a.Expires = true
		a.Preferred = 0
	}
}
