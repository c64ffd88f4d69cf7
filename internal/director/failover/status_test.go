package failover

import (
	"fmt"
	"net/netip"
	"testing"

	"github.com/drover-lvs/drover/internal/config/vrrpconf"
)

func TestExcludedVIPs(t *testing.T) {
	vips := func(prefix string) []vrrpconf.VIP { return []vrrpconf.VIP{{Prefix: netip.MustParsePrefix(prefix)}} }
	m := &Manager{instances: []vrrpconf.Instance{
		{Name: "A", VIPs: vips("192.0.2.100/32"), Excluded: vips("2001:db8::100/64")},
		{Name: "B", VIPs: vips("192.0.2.101/32")},
	}}

	if got := fmt.Sprint(m.excludedVIPs()); got != "map[A:[2001:db8::100]]" {
		t.Errorf("got %s", got)
	}
}
