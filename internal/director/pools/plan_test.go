package pools

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/director/plan"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// TestPlan: a plan lists what a new configuration changes, and the connections that would be lost.
func TestPlan(t *testing.T) {
	t.Parallel()

	// persistent turns on persistence for a virtual server.
	persistent := func(vs config.VirtualServer) config.VirtualServer {
		vs.Template.Flags = lvs.Persistent
		vs.Template.Timeout = 300 * time.Second
		return vs
	}

	for _, c := range []struct {
		name                    string
		was, is                 config.VirtualServer
		details                 []string
		connections, persistent int
	}{
		{"the same", virtual(1, 11), virtual(1, 11), nil, 0, 0},
		{"a check's retries", virtual(1, 11), func() config.VirtualServer {
			vs := virtual(1, 11)
			vs.RealServers[0].Checks[0].Retry = 3
			return vs
		}(), []string{"server [198.51.100.11]:tcp:80: check MISC_CHECK: retry 0 becomes 3"}, 0, 0},
		{"a check less", virtual(1, 11), func() config.VirtualServer {
			vs := virtual(1, 11)
			vs.RealServers[0].Checks = nil
			return vs
		}(), []string{"server [198.51.100.11]:tcp:80: check MISC_CHECK is removed"}, 0, 0},
		{"a scheduler, a quorum, a weight", virtual(1, 11), func() config.VirtualServer {
			vs := virtual(1, 11)
			vs.Template.Scheduler = "rr"
			vs.Quorum = 2
			vs.RealServers[0].Destination.Weight = 5
			return vs
		}(), []string{"quorum 1 becomes 2", "scheduler wrr becomes rr", "server [198.51.100.11]:tcp:80: weight 1 becomes 5"}, 0, 0},
		{
			"a server less", virtual(1, 11, 12), virtual(1, 12),
			[]string{"server [198.51.100.11]:tcp:80 is removed: 3 connections would end, 2 persistent clients would move"},
			3, 2,
		},
		{
			"no persistence any more", persistent(virtual(1, 11, 12)), virtual(1, 11, 12),
			[]string{"persistence 300 becomes 0", "persistence: 4 persistent clients would move"},
			0, 4,
		},
		{
			"neither a server nor persistence", persistent(virtual(1, 11, 12)), virtual(1, 12), []string{
				"persistence 300 becomes 0", "server [198.51.100.11]:tcp:80 is removed: 3 connections would end, 2 persistent clients would move",
				"persistence: 2 persistent clients would move",
			}, 3, 4,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()

			synctest.Test(t, func(t *testing.T) {
				s := newScene(t, c.was)
				s.run()
				defer s.end()

				now, err := s.daemon.Snapshot(t.Context())
				must.NoError(t, err)
				model, err := s.config.Model()
				must.NoError(t, err)

				busy := func(k lvs.ServiceKey) (lvs.ServiceState, error) {
					state, err := s.table.Service(k)
					state.Destinations = append([]lvs.Destination{}, state.Destinations...)
					for i := range state.Destinations {
						state.Destinations[i].ActiveConns = 3
						state.Destinations[i].PersistConns = 2
					}

					return state, err
				}

				s.table.staged = s.table.services
				got, err := plan.Make(now, model, &config.Config{File: "next.conf", VirtualServers: []config.VirtualServer{c.is}}, busy)
				must.NoError(t, err)

				var details []string
				for _, change := range got.Changes {
					details = append(details, change.Details...)
				}

				want := []any{c.details, c.connections, c.persistent}
				if diff := cmp.Diff(want, []any{details, got.Connections, got.Persistent}); diff != "" {
					t.Errorf("(-want +got):\n%s", diff)
				}
				if len(got.Others) > 0 {
					t.Errorf("and of others: %q", got.Others)
				}
			})
		})
	}
}
