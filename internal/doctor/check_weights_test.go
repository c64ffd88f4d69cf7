package doctor

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

func TestWatchComparesThePoolsWithTheDataPath(t *testing.T) {
	const all = "server_drained 192.0.2.11, server_drained 192.0.2.12, server_drained 192.0.2.13"
	for _, row := range []struct {
		name    string
		drained int
		lasts   time.Duration
		edit    func(*site)
		want    string
	}{
		{"one drained", 1, 5 * time.Second, idle, "server_drained 192.0.2.11"},
		{"all drained", 3, 5 * time.Second, idle, "no_server, " + all},
		{"a change in progress", 3, 2 * time.Second, idle, ""},
		{"the pool knows", 3, 5 * time.Second, func(s *site) {
			for i := range s.Pools[0].Servers {
				s.Pools[0].Servers[i].Weight = 0
			}
		}, ""},
		{"added by hand", 0, 5 * time.Second, func(s *site) { s.Pools = nil }, ""},
		{"added by hand and empty", 0, 5 * time.Second, func(s *site) {
			s.Pools = nil
			s.Services[0].Destinations = nil
		}, "no_server"},
	} {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := dr()
				s.Pools = []status.VirtualStatus{{Name: "web", Service: []string{"tcp/" + vip.String()}}}
				for i := range s.Services[0].Destinations {
					d := &s.Services[0].Destinations[i]
					s.Pools[0].Servers = append(s.Pools[0].Servers, status.ServerStatus{Address: d.Addr, Forwarding: "Route", Alive: true, Weight: 1})
					if i < row.drained {
						d.Weight = 0
						d.Drain = true
					}
				}

				row.edit(s)
				seen, _ := run(t, s.watch(), s, idle, row.lasts, true)
				if diff := cmp.Diff(row.want, strings.Join(seen, ", ")); diff != "" {
					t.Errorf("(-want +got):\n%s", diff)
				}
			})
		})
	}
}

func TestFewStuckHandshakesAreAGap(t *testing.T) {
	s := dr()
	f := &Facts{Director: s.Director, Host: s.host, At: time.Now()}
	f.derive()

	for _, rs := range f.servers {
		rs.history.servedAt = f.At.Add(-time.Minute)
	}

	began := f.At.Add(-5 * time.Second)
	f.servers[1].far.halfOpen = []handshake{{farAway, began, began}}

	gaps := f.unproven()
	if len(gaps) != 1 || gaps[0].Server != s.machines[1].addr || !strings.Contains(gaps[0].English, "stuck") {
		t.Errorf("got %v, want the server with the stuck handshake", gaps)
	}
}
