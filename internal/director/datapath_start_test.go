package director

import (
	"net/netip"
	"os"
	"slices"
	"testing"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/test/must"
)

func TestVIPsStartOnStandby(t *testing.T) {
	file := t.TempDir() + "/keepalived.conf"
	must.NoError(t, os.WriteFile(file, []byte("vrrp_instance a {\ninterface eth0\nvirtual_router_id 1\nvirtual_ipaddress {\n192.0.2.100\n}\n}\n"), 0o644))
	c, _, err := config.Load(file, config.Options{})
	must.NoError(t, err)

	var s startStandby
	for _, want := range [][]datapath.VIP{{{Addr: netip.MustParseAddr("192.0.2.100"), Standby: true}}, nil} { // a reload may find a MASTER
		s.Set(c)
		if got := s.take(); !slices.Equal(got, want) || s.take() != nil {
			t.Errorf("got %v, want %v once", got, want)
		}
	}
}
