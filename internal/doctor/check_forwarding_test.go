package doctor

import (
	"net/netip"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
)

func TestBackupOnly(t *testing.T) {
	t.Parallel()

	key := lvs.ServiceKey{Protocol: lvs.TCP, Addr: netip.MustParseAddrPort("192.0.2.100:80"), Family: lvs.IPv4}
	for _, c := range []struct {
		backupOnly bool
		vipOn      string
		want       int
	}{{true, "eth0", 1}, {true, "lo", 0}, {false, "eth0", 0}} {
		f := &Facts{Director: Director{IPVS: true, BackupOnly: c.backupOnly, Services: []lvs.ServiceState{{Service: lvs.Service{ServiceKey: key}}}}}
		f.Host.Addresses = []Address{{netip.PrefixFrom(key.Addr.Addr(), 32), c.vipOn}}
		f.Host.links = map[string]link{"eth0": {arp: true}}
		if got := checkBackupOnly(f); len(got) != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
