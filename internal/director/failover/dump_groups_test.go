package failover

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

// TestLinesForPlugins: Munin and the exporters parse these lines of the data dump.
func TestLinesForPlugins(t *testing.T) {
	t.Parallel()

	var out strings.Builder
	writeGroups(&out, nil, nil)
	if out.Len() > 0 {
		t.Errorf("without groups: %q", &out)
	}

	writeGroups(&out, []vrrpconf.SyncGroup{{Name: "G", Members: []string{"a", "b"}}}, map[string]vrrp.State{"a": vrrp.Master, "b": vrrp.Master})
	if want := "------< VRRP Sync groups >------\n VRRP Sync Group = G, MASTER\n   VRRP member instances :\n     a\n     b\n"; out.String() != want {
		t.Errorf("got %q, want %q", &out, want)
	}

	peer := vrrp.LastAdvert{Addr: netip.MustParseAddr("192.0.2.2"), Priority: 150}
	for s, want := range map[*vrrp.Status]string{
		{State: vrrp.Backup, LastAdvert: peer}: "BACKUP\n   Master router = 192.0.2.2\n   Master priority = 150\n   Wantstate",
		{State: vrrp.Backup}:                   "BACKUP\n   Wantstate",
		{State: vrrp.Master, LastAdvert: peer}: "MASTER\n   Wantstate",
		{}:                                     "Interface = vrrp.1, vmac on eth0, xmit base i/f\n",
	} {
		out.Reset()
		writeTopology(&out, &vrrpconf.Instance{Interface: "eth0", VMAC: &vrrpconf.VMAC{Base: true}}, s, &dumpedData{VMACInterface: "vrrp.1"}, "")
		if !strings.Contains(out.String(), want) {
			t.Errorf("%s lacks %q", &out, want)
		}
	}
}
