package bgp

import (
	"fmt"
	"net/netip"
	"testing"

	"github.com/google/go-cmp/cmp"
	wire "github.com/osrg/gobgp/v4/pkg/packet/bgp"

	"github.com/drover-lvs/drover/test/must"
)

func TestLastResortRanksLast(t *testing.T) {
	t.Parallel()

	for name, row := range map[string]struct {
		remoteAS   uint32
		lastResort bool
		want       []string
	}{
		"an ordinary route": {64496, false, []string{"communities [7]"}},
		"eBGP":              {64496, true, []string{"path [64497 64497 64497 64497 64497 64497 64497]", "communities [7 ffff0000]"}},
		"iBGP":              {64497, true, []string{"preference 0", "communities [7 ffff0000]"}},
	} {
		s := Settings{LocalAS: 64497, RemoteAS: row.remoteAS}
		paths, err := s.pathOf(netip.MustParseAddr("198.51.100.100"), Attributes{Communities: []uint32{7}, LastResort: row.lastResort})
		must.NoError(t, err)

		var got []string
		for _, attribute := range paths[0].Attrs {
			switch a := attribute.(type) {
			case *wire.PathAttributeAsPath:
				got = append(got, fmt.Sprint("path ", a.Value[0].GetAS()))
			case *wire.PathAttributeLocalPref:
				got = append(got, fmt.Sprint("preference ", a.Value))
			case *wire.PathAttributeCommunities:
				got = append(got, fmt.Sprintf("communities %x", a.Value))
			}
		}

		if diff := cmp.Diff(row.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}
