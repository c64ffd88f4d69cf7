package fleet

import (
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/lab"
)

// LocalGroup is the name of each director's local_address_group.
const LocalGroup = "local"

// Local returns a director's local address of each family, if the mode is lab.FNAT. They come from
// the clients' network, so that only a route leads from the servers to the director.
func (f *Fleet) Local(director string) (all []netip.Addr) {
	const firstHost = 128
	for i := 0; f.Config.Mode == lab.FNAT && i < len(f.Topology.VIPs); i++ {
		b := f.Topology.Addr(lab.Client, familyOf(f.Topology.VIPs[i])).AsSlice()
		b[len(b)-1] = byte(firstHost + 2*slices.Index(f.Directors, director))
		a, _ := netip.AddrFromSlice(b)
		all = append(all, a)
	}

	return all
}

func (f *Fleet) localGroup(director string) string {
	var lines []string
	for _, a := range f.Local(director) {
		lines = append(lines, a.String())
	}

	if lines == nil {
		return ""
	}

	return block("local_address_group "+LocalGroup, lines...)
}
