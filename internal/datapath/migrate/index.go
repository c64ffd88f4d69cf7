package migrate

import (
	"encoding/binary"
	"net/netip"

	"github.com/drover-lvs/drover/internal/lvs"
)

// An index finds the service and the server of a connection, which neither data path lists with it.
type index struct {
	byAddress map[lvs.ServiceKey]*lvs.ServiceState
	byMark    []*lvs.ServiceState
}

func indexOf(services []lvs.ServiceState) *index {
	x := &index{byAddress: map[lvs.ServiceKey]*lvs.ServiceState{}}
	for i := range services {
		if s := &services[i]; s.Mark != 0 {
			x.byMark = append(x.byMark, s)
		} else {
			x.byAddress[s.ServiceKey] = s
		}
	}

	return x
}

const ftpPort = 21 // its service also takes the data connections

// find returns nil if the server is deleted. Of several firewall-mark services with the same server
// it returns the first, except for a template, which names its mark.
func (x *index) find(c *lvs.Connection) (*lvs.ServiceState, *lvs.Destination) {
	family := lvs.FamilyOf(c.Virtual.Addr())
	at := func(port uint16) *lvs.ServiceState {
		return x.byAddress[lvs.ServiceKey{
			Protocol: c.Protocol,
			Addr:     netip.AddrPortFrom(c.Virtual.Addr(), port),
			Family:   family,
		}]
	}

	for _, s := range []*lvs.ServiceState{at(c.Virtual.Port()), at(0), at(ftpPort)} {
		if d := serverOf(s, c); d != nil {
			return s, d
		}
	}

	for _, s := range x.byMark {
		if s.Family != family || c.Protocol == lvs.ProtocolNone && markOf(c.Virtual.Addr()) != s.Mark {
			continue
		}
		if d := serverOf(s, c); d != nil {
			return s, d
		}
	}

	return nil, nil
}

func markOf(a netip.Addr) uint32 { return binary.BigEndian.Uint32(a.AsSlice()) }

// serverOf prefers the server with the connection's port. Any server of that address matches if the
// port is not translated.
func serverOf(s *lvs.ServiceState, c *lvs.Connection) (found *lvs.Destination) {
	for i := 0; s != nil && i < len(s.Destinations); i++ {
		d := &s.Destinations[i]
		if d.Addr == c.Destination {
			return d
		}
		if d.Addr.Addr() == c.Destination.Addr() && c.Destination.Port() == c.Virtual.Port() {
			found = d
		}
	}

	return found
}
