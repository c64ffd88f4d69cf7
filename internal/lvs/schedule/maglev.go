package schedule

import (
	"encoding/binary"
	"math/bits"
	"net/netip"

	"github.com/drover-lvs/drover/internal/lvs"
)

// MaglevBuckets is the number of buckets that mh divides its clients among: ip_vs's default, a prime.
const MaglevBuckets = 4093

// A MaglevTable is the lookup table of mh. Each bucket holds an index into the server list, or NoMaglevServer.
type MaglevTable [MaglevBuckets]uint16

// NoMaglevServer is the value of every bucket in mh's lookup table if no server has ever had a non-zero weight.
const NoMaglevServer = 0xffff

// The SipHash keys of the two hash functions that mh uses, from ip_vs. Each fills both halves of a 128-bit key.
const (
	maglevKey  = 2654435761 // hashes clients, and a server's first bucket
	maglevSkip = 2654446892 // hashes the stride between a server's buckets
)

// maglevTurnBits limits how many buckets a server claims per turn while the Maglev table is filled: fewer than
// 1<<maglevTurnBits.
const maglevTurnBits = 6

// NewMaglevTable builds the table of mh for a service of the given family (Eisenbud et al., "Maglev", 2016, Section
// 3.4). The servers take turns, and each claims the next free buckets of its own permutation, in proportion to its
// weight. It uses LastWeight, so a server that is set to weight 0 keeps its buckets.
//
// Only the last MaglevBuckets servers of the list, the oldest, take part. ip_vs stops rebuilding
// its table when a service has more, so it has the same table as long as servers are only added.
func NewMaglevTable(servers []Server, family lvs.Family) *MaglevTable {
	var t MaglevTable
	for b := range t {
		t[b] = NoMaglevServer
	}

	first := max(len(servers)-MaglevBuckets, 0)
	servers = servers[first:]

	turns := maglevTurns(servers)
	next := make([]uint32, len(servers))
	skip := make([]uint32, len(servers))
	hasWeight := false
	for i, s := range servers {
		v := foldAs(family, s.Addr.Addr()) + uint32(s.Addr.Port())
		next[i] = sipHash13(v, maglevKey) % MaglevBuckets
		skip[i] = sipHash13(v, maglevSkip)%(MaglevBuckets-1) + 1
		hasWeight = hasWeight || turns[i] > 0
	}

	if !hasWeight {
		return &t
	}

	for filled := 0; ; {
		for i := range servers {
			for range turns[i] {
				for t[next[i]] != NoMaglevServer {
					next[i] = (next[i] + skip[i]) % MaglevBuckets
				}

				t[next[i]] = uint16(first + i)
				filled++
				if filled == MaglevBuckets {
					return &t
				}
			}
		}
	}
}

// maglevTurns returns how many buckets each server claims per turn while mh's lookup table is
// filled: its last non-zero weight divided by the weights' GCD. All results are scaled down until
// the largest fits into maglevTurnBits bits, but not below 1. A server that never had a weight gets
// 0.
func maglevTurns(servers []Server) []int32 {
	var divisor, largest int32
	for _, s := range servers {
		divisor = gcd(divisor, s.LastWeight)
		largest = max(largest, s.LastWeight)
	}

	turns := make([]int32, len(servers))
	if divisor == 0 {
		return turns
	}

	shift := max(bits.Len32(uint32(largest/divisor))-maglevTurnBits, 0)
	for i, s := range servers {
		if s.LastWeight > 0 {
			turns[i] = max(s.LastWeight/divisor>>shift, 1)
		}
	}

	return turns
}

// foldAs reduces a server's address to 32 bits as mh does, by the service's family. For an IPv6 server behind an IPv4
// VIP, that is only the first word.
func foldAs(family lvs.Family, a netip.Addr) uint32 {
	if family == lvs.IPv4 && a.Is6() {
		b := a.As16()
		return binary.BigEndian.Uint32(b[:])
	}
	return Fold(a)
}

// sipHash13 is Linux's hsiphash of a 32-bit number on 64-bit machines: SipHash with one round for
// the data and three at the end (Aumasson and Bernstein, 2012), cut to its low 32 bits. The
// argument key fills both halves of the 128-bit key.
func sipHash13(v uint32, key uint64) uint32 {
	s := sipState{key ^ 0x736f6d6570736575, key ^ 0x646f72616e646f6d, key ^ 0x6c7967656e657261, key ^ 0x7465646279746573}
	data := 4<<56 | uint64(v) // the length in bytes, and the bytes
	s[3] ^= data
	s.round()

	s[0] ^= data
	s[2] ^= 0xff
	for range 3 {
		s.round()
	}

	return uint32(s[0] ^ s[1] ^ s[2] ^ s[3])
}

type sipState [4]uint64

func (s *sipState) round() {
	s[0] += s[1]
	s[1] = bits.RotateLeft64(s[1], 13) ^ s[0]
	s[0] = bits.RotateLeft64(s[0], 32)
	s[2] += s[3]
	s[3] = bits.RotateLeft64(s[3], 16) ^ s[2]
	s[0] += s[3]
	s[3] = bits.RotateLeft64(s[3], 21) ^ s[0]
	s[2] += s[1]
	s[1] = bits.RotateLeft64(s[1], 17) ^ s[2]
	s[2] = bits.RotateLeft64(s[2], 32)
}
