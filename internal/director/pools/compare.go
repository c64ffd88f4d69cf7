package pools

import (
	"slices"

	"github.com/drover-lvs/drover/internal/lvs"
)

// equalServices reports whether two lists have the same services and servers, in the same order.
func equalServices(a, b []lvs.ServiceState) bool {
	equalServers := func(a, b lvs.Destination) bool { return sameServer(&a, &b) }

	return slices.EqualFunc(a, b, func(a, b lvs.ServiceState) bool {
		return sameService(&a.Service, &b.Service) && slices.EqualFunc(a.Destinations, b.Destinations, equalServers)
	})
}

// sameService reports whether two services have the same settings. It ignores counters.
func sameService(a, b *lvs.Service) bool {
	sameScheduling := a.Scheduler == b.Scheduler && a.Flags == b.Flags
	samePersistence := a.Timeout == b.Timeout && a.PE == b.PE && persistenceMask(a) == persistenceMask(b)

	return a.ServiceKey == b.ServiceKey && a.Local == b.Local && sameScheduling && samePersistence
}

// sameServer reports whether two real servers have the same settings. It ignores counters.
func sameServer(a, b *lvs.Destination) bool {
	sameLimits := a.Weight == b.Weight && a.Upper == b.Upper && a.Lower == b.Lower
	sameState := a.Drain == b.Drain && a.Failed == b.Failed
	sameTunnel := a.TunnelType == b.TunnelType && a.TunnelPort == b.TunnelPort && a.TunnelFlags == b.TunnelFlags

	return a.Addr == b.Addr && a.Forwarding == b.Forwarding && sameLimits && sameState && sameTunnel
}

// persistenceMask returns the persistence mask of s as a prefix length, or 0 if s is not persistent.
// An unset mask means a single host.
func persistenceMask(s *lvs.Service) int {
	if s.Flags&lvs.Persistent == 0 {
		return 0
	}

	if s.Family == lvs.IPv6 {
		if s.PrefixLen == 0 {
			return 128
		}
		return s.PrefixLen
	}

	if !s.Netmask.IsValid() {
		return 32
	}

	bits := 0
	for _, b := range s.Netmask.AsSlice() {
		for ; b != 0; b <<= 1 {
			bits++
		}
	}

	return bits
}
