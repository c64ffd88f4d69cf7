package doctor

import (
	"testing"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

func TestWayToSilentServers(t *testing.T) {
	const silent, direct = "TCP_CHECK: no answer in 2s", "no check gets an answer from its 3 servers, and the way to them leads out of eth0"
	for name, row := range map[string]struct {
		reasons []string // "" for a server that is up
		edit    func(*site)
		want    string
	}{
		"all":         {[]string{silent, silent, "connect: no route to host"}, idle, direct},
		"one is up":   {[]string{silent, "", silent}, idle, ""},
		"one refuses": {[]string{silent, silent, "connection refused"}, idle, ""},
		"only one":    {[]string{silent}, idle, ""},
		"by a router": {[]string{silent, silent, silent}, func(s *site) {
			s.host.routes[s.machines[0].addr] = route{device: "eth0", gateway: gateway}
		}, direct + " to the router 192.0.2.254"},
		"no route": {[]string{silent, silent}, func(s *site) {
			delete(s.host.routes, s.machines[0].addr)
		}, "no check gets an answer from its 2 servers, and the director has no route to 192.0.2.11"},
	} {
		s := dr()
		pool := status.VirtualStatus{Service: []string{"tcp/" + vip.String()}}
		for i, reason := range row.reasons {
			pool.Servers = append(pool.Servers, status.ServerStatus{Address: s.Services[0].Destinations[i].Addr, Alive: reason == "", Reason: reason})
		}

		s.Pools = []status.VirtualStatus{pool}
		s.Services[0].Destinations = nil
		row.edit(s)

		f := &Facts{Director: s.Director, Host: s.host}
		got := ""
		f.derive()

		for _, p := range checkWay(f) {
			got += p.Evidence
		}

		if got != row.want {
			t.Errorf("%s: got %q, want %q", name, got, row.want)
		}
	}
}
