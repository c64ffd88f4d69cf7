package datapath

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/drover-lvs/drover/internal/lvs"
)

func isECMP(s directorService) bool { return lvs.ServiceFlags(s.Flags)&lvs.ECMP != 0 }

// inheritECMP marks a server's row if its service has lvs.ECMP. Connection sync sees only that row.
func (d *directorDest) inheritECMP(s directorService) {
	if isECMP(s) {
		d.Ecmp = 1
	} else {
		d.Ecmp = 0
	}
}

// sortServers orders an ECMP service's list by address and port. Hash tables and ties follow the list, so the order in
// which the servers came must not show in it.
func (s *stagedService) sortServers() {
	slices.SortFunc(s.list, func(a, b *stagedServer) int {
		return cmp.Or(
			bytes.Compare(a.dest.Addr.Byte[:], b.dest.Addr.Byte[:]),
			cmp.Compare(bigEndian(a.dest.Port), bigEndian(b.dest.Port)),
		)
	})
}

// withoutIdle returns the list without the servers that stay only to carry connections, and get no buckets. In an
// ECMP service, that means all servers of weight 0.
func (v serverList) withoutIdle() serverList {
	slots := v.slots
	weights := v.weights
	v.slots = nil
	v.weights = nil
	for i, weight := range weights {
		if (weight > 0 || !v.ecmp) && !v.unhashed[slots[i]] {
			v.slots = append(v.slots, slots[i])
			v.weights = append(v.weights, weight)
		}
	}

	return v
}
