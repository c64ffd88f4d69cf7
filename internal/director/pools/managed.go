package pools

import (
	"net/netip"

	"github.com/drover-lvs/drover/internal/lvs"
)

// Managed reads from the state file which services and real servers a director has added to the data path.
func Managed(s Store) (map[lvs.ServiceKey][]netip.AddrPort, error) {
	stored, _, err := s.read(nil)
	if err != nil {
		return nil, err
	}

	all := map[lvs.ServiceKey][]netip.AddrPort{}
	for _, m := range stored.Managed {
		all[m.Service] = m.Servers
	}

	return all, nil
}
