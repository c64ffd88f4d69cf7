package datapath

import (
	"encoding/binary"
	"math/bits"
	"net/netip"

	"github.com/drover-lvs/drover/internal/lvs"
)

// mapped converts an address to the BPF programs' form: 16 bytes, with IPv4 as ::ffff:a.b.c.d.
func mapped(a netip.Addr) directorAddr { return directorAddr{Byte: a.As16()} }

// unmapped converts a 16-byte address of the BPF programs to a netip.Addr of the given family.
func unmapped(a directorAddr, family uint8) netip.Addr {
	addr := netip.AddrFrom16(a.Byte)
	if lvs.Family(family) == lvs.IPv4 {
		return addr.Unmap()
	}
	return addr
}

// bigEndian converts a port between host and network byte order. The BPF objects are little-endian.
func bigEndian(port uint16) uint16 { return bits.ReverseBytes16(port) }

func addrPort(a directorAddr, port uint16, family uint8) netip.AddrPort {
	return netip.AddrPortFrom(unmapped(a, family), bigEndian(port))
}

// keyOf converts a service key to the key of the services map.
func keyOf(k lvs.ServiceKey) directorServiceKey {
	if k.Mark != 0 {
		return directorServiceKey{Addr: markAddr(k.Mark, k.Family), Family: uint8(k.Family)}
	}

	return directorServiceKey{
		Addr:     mapped(k.Addr.Addr()),
		Port:     bigEndian(k.Addr.Port()),
		Protocol: uint8(k.Protocol),
		Family:   uint8(lvs.FamilyOf(k.Addr.Addr())),
	}
}

// isMark reports whether the key belongs to a firewall-mark service. Such keys have no protocol.
func (k directorServiceKey) isMark() bool { return k.Protocol == 0 }

// markAddr encodes a firewall mark as an address, as ip_vs does: in network byte order, and for IPv6 in the first four
// bytes.
func markAddr(mark uint32, family lvs.Family) directorAddr {
	var b [16]byte
	if family == lvs.IPv4 {
		return mapped(netip.AddrFrom4([4]byte(binary.BigEndian.AppendUint32(nil, mark))))
	}
	binary.BigEndian.PutUint32(b[:], mark)
	return directorAddr{Byte: b}
}

// markOf extracts the firewall mark that markAddr stored in an address.
func markOf(a directorAddr, family lvs.Family) uint32 {
	if family == lvs.IPv4 {
		return binary.BigEndian.Uint32(a.Byte[12:])
	}
	return binary.BigEndian.Uint32(a.Byte[:])
}

// keyFrom converts a key of the services map to an lvs.ServiceKey.
func keyFrom(k directorServiceKey) lvs.ServiceKey {
	if k.isMark() {
		family := lvs.Family(k.Family)
		return lvs.ServiceKey{Mark: markOf(k.Addr, family), Family: family}
	}

	return lvs.ServiceKey{
		Protocol: lvs.Protocol(k.Protocol),
		Addr:     addrPort(k.Addr, k.Port, k.Family),
		Family:   lvs.Family(k.Family),
	}
}
