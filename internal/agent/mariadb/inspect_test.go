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
			cluster := &Cluster{servers: l, self: l[0]}
			p := l[0]
			r := l[1]

			p.Writable = true
			p.SemiSync = true
			r.Acking = true
			r.Source.IO = "Yes"
			r.Source.Applying = true
			c.before(p, r)
			cluster.trackStalls(time.Unix(0, 0), p)
			c.after(p, r)
			cluster.trackStalls(time.Unix(0, 0).Add(stallLimit), p)

			status := cluster.describe(true)
			kinds := []string{}
			for _, problem := range status.Problems {
				kinds = append(kinds, problem.Kind)
			}

			if diff := cmp.Diff(c.want, fmt.Sprint(status.Writes, " ", kinds)); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}
