package datapath

import (
	"math/bits"
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

// configureService sets the editable fields of a service's row.
func configureService(row *directorService, s lvs.Service) {
	row.Flags = uint32(s.Flags)
	row.Scheduler = schedulerNumber(s.Scheduler)
	row.Persistence = 0
	row.Mask = directorAddr{}
	if s.Flags&lvs.Persistent != 0 {
		row.Persistence = uint32(s.Timeout / time.Second)
		row.Mask = clientMask(s)
	}
}

// serviceFrom converts a map row to the service's configuration, without counters.
func serviceFrom(key directorServiceKey, row directorService) lvs.Service {
	s := lvs.Service{
		ServiceKey: keyFrom(key),
		Scheduler:  schedulerName(row.Scheduler),
		Flags:      lvs.ServiceFlags(row.Flags),
	}
	if s.Flags&lvs.Persistent == 0 {
		return s
	}

	s.Timeout = time.Duration(row.Persistence) * time.Second
	if s.Family == lvs.IPv4 {
		s.Netmask = netip.AddrFrom4([4]byte(row.Mask.Byte[12:]))
	} else {
		s.PrefixLen = prefixLength(row.Mask)
	}

	return s
}

// clientMask returns the mask that persistence applies to a client's address. For IPv4 the first 96 bits are set, and
// are the same for all clients.
func clientMask(s lvs.Service) directorAddr {
	var mask directorAddr
	for i := range mask.Byte {
		mask.Byte[i] = 0xff
	}

	switch {
	case s.Family == lvs.IPv4 && s.Netmask.Is4():
		own := s.Netmask.As4()
		copy(mask.Byte[12:], own[:])
	case s.Family == lvs.IPv6 && s.PrefixLen != 0:
		for i := range mask.Byte {
			mask.Byte[i] = 0xff << (8 - min(max(s.PrefixLen-8*i, 0), 8))
		}
	}

	return mask
}

func prefixLength(mask directorAddr) int {
	n := 0
	for _, b := range mask.Byte {
		n += bits.OnesCount8(b)
	}
	return n
}
