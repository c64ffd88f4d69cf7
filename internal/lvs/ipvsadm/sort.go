package ipvsadm

import (
	"encoding/binary"
	"net/netip"

	"github.com/drover-lvs/drover/internal/lvs"
)

// ipvsadm compares unsigned numbers by the sign of their 32-bit difference, so 224.0.0.1 sorts before 0.0.0.0. That
// order can be circular, and then the result depends on the algorithm. So we use the same merge sort as the C library.

// difference compares a and b as ipvsadm does, by their signed 32-bit difference. It is negative if a sorts first.
func difference(a, b uint32) int { return int(int32(a - b)) }

func compareServices(a, b *lvs.ServiceState) int {
	if d := difference(a.Mark, b.Mark); d != 0 {
		return d
	}

	if a.Family != b.Family {
		return int(a.Family) - int(b.Family)
	}
	if a.Protocol != b.Protocol {
		return int(a.Protocol) - int(b.Protocol)
	}

	return compareEndpoints(a.Addr, b.Addr)
}

func compareDestinations(a, b *lvs.Destination) int { return compareEndpoints(a.Addr, b.Addr) }

func compareEndpoints(a, b netip.AddrPort) int {
	aw, bw := addressWords(a.Addr()), addressWords(b.Addr())
	words := 1
	if a.Addr().Is6() {
		words = 4
	}

	for i := range words {
		if d := difference(aw[i], bw[i]); d != 0 {
			return d
		}
	}

	return int(a.Port()) - int(b.Port())
}

// addressWords returns the four words of an IPv6 address; an IPv4 address is the first.
func addressWords(a netip.Addr) (words [4]uint32) {
	bytes := a.AsSlice()
	for i := range len(bytes) / 4 {
		words[i] = binary.BigEndian.Uint32(bytes[4*i:])
	}
	return words
}

func sortedDestinations(f format, svc *lvs.ServiceState) []lvs.Destination {
	if !f.sorted {
		return svc.Destinations
	}
	return mergeSort(svc.Destinations, compareDestinations)
}

// mergeSort returns s sorted, without changing s. It splits an odd length as the C library does, with the smaller half
// first, because ipvsadm's order can be circular and then depends on the algorithm.
func mergeSort[T any](s []T, compare func(a, b *T) int) []T {
	if len(s) <= 1 {
		return s
	}

	a := mergeSort(s[:len(s)/2], compare)
	b := mergeSort(s[len(s)/2:], compare)
	merged := make([]T, 0, len(s))
	for len(a) > 0 && len(b) > 0 {
		if compare(&a[0], &b[0]) <= 0 {
			merged = append(merged, a[0])
			a = a[1:]
		} else {
			merged = append(merged, b[0])
			b = b[1:]
		}
	}

	return append(append(merged, a...), b...)
}
