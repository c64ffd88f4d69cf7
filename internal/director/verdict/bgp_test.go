package verdict

import (
	"net/netip"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

func TestBGP(t *testing.T) {
	t.Parallel()

	now := time.Now()
	withdraw := func(s *status.Snapshot) {
		s.BGP.Routes[0].Announced = false
		s.BGP.Routes[1].Announced = false
	}

	router := netip.MustParseAddr("192.0.2.254")
	unused := func(r status.UnusedRoute) func(*status.Snapshot) {
		return func(s *status.Snapshot) { s.BGP.Unused = []status.UnusedRoute{r} }
	}

	oldPeer := func(skips time.Time) func(*status.Snapshot) {
		return func(s *status.Snapshot) {
			s.Sync.Peers[0].Old = true
			s.Sync.Peers[0].SkipsSince = skips
		}
	}

	for _, row := range []struct {
		name   string
		change func(*status.Snapshot)
		want   []status.Code
	}{
		{"well", func(*status.Snapshot) {}, nil},
		{"starting", func(s *status.Snapshot) {
			s.BGP.Neighbors = []status.BGPNeighbor{{Since: now}}
			s.BGP.Routes = []status.BGPRoute{{Since: now}}
		}, nil},
		{"no session", func(s *status.Snapshot) { withdraw(s); s.BGP.Neighbors[0].Up = false }, []status.Code{problem.BGPSilent, problem.BGPDown}},
		{"one VIP", func(s *status.Snapshot) { s.BGP.Routes[0].Announced = false }, []status.Code{problem.BGPWithheld}},
		{"a last resort", func(s *status.Snapshot) { s.BGP.Routes[0].LastResort = true }, []status.Code{problem.BGPLastResort}},
		{"no route anywhere", unused(status.UnusedRoute{Router: router, Nowhere: true}), []status.Code{problem.BGPNoRoute}},
		{"one router", unused(status.UnusedRoute{Router: router}), []status.Code{problem.BGPRouteUnused}},
		{"bypassed", unused(status.UnusedRoute{}), []status.Code{problem.BGPBypassed}},
		{"an old peer", oldPeer(time.Time{}), []status.Code{problem.SyncPeerOld}},
		{"an old peer lags", oldPeer(now.Add(-syncGrace)), []status.Code{problem.SyncPeerOld}},
		{"an old peer skips", oldPeer(now.Add(-syncGrace - 1)), []status.Code{problem.SyncSkips}},
		{"no sync", func(s *status.Snapshot) { s.Sync = nil }, []status.Code{problem.BGPUnsynced}},
		{"single", func(s *status.Snapshot) {
			s.Sync = nil
			s.BGP.GracefulRestart = true
		}, nil},
		{"drained", func(s *status.Snapshot) { withdraw(s); s.BGP.Drain = &status.BGPDrain{} }, []status.Code{problem.BGPDrained}},
		{"draining", func(s *status.Snapshot) {
			s.BGP.Drain = &status.BGPDrain{}
			s.BGP.Draining = true
			s.BGP.Left = new(3)
		}, []status.Code{problem.BGPDraining}},
		{"not counted", func(s *status.Snapshot) {
			s.BGP.Drain = &status.BGPDrain{}
			s.BGP.Draining = true
		}, []status.Code{problem.BGPDraining}},
		{"own local addresses", func(s *status.Snapshot) { s.BGP.Local = []status.BGPLocal{{}} }, nil},
		{"a shared one", func(s *status.Snapshot) { s.BGP.Local = []status.BGPLocal{{SharedWith: router}} }, []status.Code{problem.BGPLocalShared}},
		{
			"drained and alone", func(s *status.Snapshot) {
				withdraw(s)
				s.BGP.Drain = &status.BGPDrain{}
				s.Sync.Peers = nil
			},
			[]status.Code{problem.BGPSilent, problem.SyncAlone, problem.BGPDrained},
		},
	} {
		t.Run(row.name, func(t *testing.T) {
			t.Parallel()

			s := &status.Snapshot{
				At: now, Sync: &status.SyncStatus{Counters: map[string]uint64{}, Peers: []status.SyncPeer{{Synced: true, HasOurs: true}}},
				BGP: &status.BGP{Neighbors: []status.BGPNeighbor{{Up: true}}, Routes: []status.BGPRoute{
					{VIP: netip.MustParseAddr("192.0.2.1"), Announced: true}, {VIP: netip.MustParseAddr("192.0.2.2"), Announced: true},
				}},
			}

			row.change(s)
			var got []status.Code
			for _, p := range Of(s).Problems {
				got = append(got, p.Code)
			}

			if diff := cmp.Diff(row.want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}
