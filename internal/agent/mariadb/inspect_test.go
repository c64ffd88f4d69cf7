package mariadb

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/agent/mariadb/topology/topologytest"
	"github.com/drover-lvs/drover/internal/net/gtid"
)

// Each row changes a healthy pair between two looks, stallLimit apart.
func TestReplicaThatStandsStill(t *testing.T) {
	for _, c := range []struct {
		name          string
		before, after func(primary, replica *server)
		want          string
	}{
		{"nothing is written", func(_, _ *server) {}, func(_, _ *server) {}, "protected []"},
		{"the primary has just committed", func(_, _ *server) {}, func(p, _ *server) { topologytest.SetPosition(&p.Facts, 101) }, "protected []"},
		{"a long transaction is arriving", func(p, _ *server) { topologytest.SetPosition(&p.Facts, 101) }, func(_, r *server) { r.Source.LogPos++ }, "protected []"},
		{"nothing arrives", func(p, _ *server) { topologytest.SetPosition(&p.Facts, 101) }, func(_, _ *server) {}, "waiting [WAITING STALLED]"},
		{"RESET MASTER", func(_, _ *server) {}, func(p, _ *server) { topologytest.SetPosition(&p.Facts, 1) }, "waiting [WAITING BROKEN]"},
		{"it has stopped applying", func(_, _ *server) {}, func(_, r *server) { r.Source.Applying = false }, "unproven [STOPPED]"},
		{
			"it knows a domain that the primary never had", func(_, _ *server) {},
			func(_, r *server) {
				r.Source.Received = gtid.List{{Domain: 0, Server: 1, Seq: 100}, {Domain: 7, Server: 9, Seq: 5}}
			}, "protected []",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := healthy(2)
			cluster, p, r := &Cluster{servers: l, self: l[0]}, l[0], l[1]
			p.Writable, p.SemiSync, r.Acking, r.Source.IO, r.Source.Applying = true, true, true, "Yes", true
			c.before(p, r)
			cluster.trackStalls(time.Unix(0, 0), p)
			c.after(p, r)
			cluster.trackStalls(time.Unix(0, 0).Add(stallLimit), p)
			status, kinds := cluster.describe(true), []string{}
			for _, problem := range status.Problems {
				kinds = append(kinds, problem.Kind)
			}
			if diff := cmp.Diff(c.want, fmt.Sprint(status.Writes, " ", kinds)); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}
