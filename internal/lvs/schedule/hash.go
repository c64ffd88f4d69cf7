package schedule

import (
	"encoding/binary"
	"net/netip"
)

// A Table is the hash table of sh and dh. Each bucket holds an index into the server list, or NoServer.
type Table [256]int32

// NoServer is the value of every bucket in the hash table of sh or dh when the service has no servers.
const NoServer = -1

// goldenRatio32 is 2^32 divided by the golden ratio, rounded: the factor of multiplicative hashing that
// Linux takes (linux/hash.h, GOLDEN_RATIO_32).
const goldenRatio32 = 0x61C88647

// Hash32 returns the bucket of a Table for v. It is Linux's hash_32 with 8 bits.
func Hash32(v uint32) uint8 { return uint8(v * goldenRatio32 >> 24) }

// Fold reduces an address to 32 bits for hashing: an IPv4 address as it is, and an IPv6 address as the XOR of its four
// words. An IPv4-mapped IPv6 address counts as IPv6.
func Fold(a netip.Addr) uint32 {
	if a.Is4() {
		b := a.As4()
		return binary.BigEndian.Uint32(b[:])
	}

	b := a.As16()
	var v uint32
	for i := 0; i < len(b); i += 4 {
		v ^= binary.BigEndian.Uint32(b[i:])
	}

	return v
}

// SourceHashTable builds the table of sh for servers with these weights. It cycles through the list, giving each server
// as many buckets as its weight. A server of weight 0 still gets one, whose clients are refused or fall back.
func SourceHashTable(weights []int32) Table {
	return fill(len(weights), func(i int) int32 { return weights[i] })
}

// DestinationHashTable builds the table of dh for n servers. It cycles through the list, giving each server one bucket.
func DestinationHashTable(n int) Table {
	return fill(n, func(int) int32 { return 1 })
}

// fill builds a hash table by cycling through n servers, giving server i weight(i) consecutive buckets, and
// at least one.
func fill(n int, weight func(i int) int32) Table {
	var t Table
	server := 0
	filled := int32(0)
	for b := range t {
		if n == 0 {
			t[b] = NoServer
			continue
		}

		t[b] = int32(server)
		filled++
		if filled >= weight(server) {
			server = (server + 1) % n
			filled = 0
		}
	}

	return t
}
