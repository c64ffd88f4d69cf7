package census

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/test/must"
)

type collector status.Cluster

func (collector) Describe(out chan<- *prometheus.Desc)   { Describe(out) }
func (c collector) Collect(out chan<- prometheus.Metric) { Collect(status.Cluster(c), out) }

func TestMetrics(t *testing.T) {
	healthy := censusOf("d1* d2* s1*- s2*? s3-")
	lost := censusOf("d1* d2*- s1*-")
	healthy.Health[0].Leader = true
	lost.Err = store.ErrUnavailable
	lost.Roster.Paused = true

	const expiry = "certificate_expiry_timestamp_seconds"
	end := float64(now.AddDate(0, 0, 25).Unix())
	type values = map[string][]float64 // in the order of the machines

	for _, row := range []struct {
		name   string
		report status.Cluster
		want   values
	}{
		{"no cluster", NotJoined(), values{}},
		{"a quorum", healthy.Report(now), values{"quorum": {1}, "paused": {0}, "voter_up": {1, 1, 0, 0}, "member_present": {1, 1, 0, 1, 0}, expiry: {end, end, end}}},
		{"no quorum", lost.Report(now), values{"quorum": {0}, "paused": {1}, "voter_up": {1, 0, 0}, expiry: {end}}},
	} {
		registry := prometheus.NewPedanticRegistry()
		got := values{}
		registry.MustRegister(collector(row.report))

		families, err := registry.Gather()
		must.NoError(t, err)

		for _, family := range families {
			name := strings.TrimPrefix(family.GetName(), "drover_cluster_")
			for _, m := range family.GetMetric() {
				got[name] = append(got[name], m.GetGauge().GetValue())
			}
		}

		if diff := cmp.Diff(row.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", row.name, diff)
		}
	}
}
