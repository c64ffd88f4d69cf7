package doctor

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
)

// The table still lists the connections of a server that its health check has taken out. The check reports that server.
func TestWatchOfRemovedServer(t *testing.T) {
	for name, method := range map[string]lvs.Forwarding{"Route": lvs.DirectRoute, "Masq": lvs.Masquerade, "Tunnel": lvs.Tunnel, "FullNat": lvs.FullNAT} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSite(method, "198.51.100.")
				from(farAway)(s)
				s.machines[0].off = true
				from(farAway)(s)

				service := &s.Services[0]
				down := status.ServerStatus{Address: service.Destinations[0].Addr, Forwarding: name, Checks: []status.CheckStatus{{Failures: 2}}}
				s.Pools = []status.VirtualStatus{{Service: []string{"tcp/" + vip.String()}, Servers: []status.ServerStatus{down}}}
				service.Destinations = service.Destinations[1:]
				if seen, _ := run(t, s.watch(), s, idle, 30*time.Second, false); seen != nil {
					t.Errorf("the doctor reports %q", seen)
				}
			})
		})
	}
}
