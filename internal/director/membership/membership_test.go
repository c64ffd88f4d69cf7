package membership

import (
	"encoding/json"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

func TestRouteAndMetrics(t *testing.T) {
	members := []status.ClusterMember{{Name: "lvs1", Present: true, Vote: status.VoteSilent}}
	for _, row := range []struct {
		name    string
		cluster *status.Cluster
		want    map[string]float64
	}{
		{"no cluster", nil, map[string]float64{}},
		{"a quorum", &status.Cluster{Joined: true, Quorum: true, Members: members}, map[string]float64{
			"drover_cluster_quorum": 1, "drover_cluster_paused": 0, "drover_cluster_member_present": 1, "drover_cluster_voter_up": 0,
		}},
		{"no quorum: members have no presence metric", &status.Cluster{Joined: true, Members: members}, map[string]float64{
			"drover_cluster_quorum": 0, "drover_cluster_paused": 0, "drover_cluster_voter_up": 0,
		}},
	} {
		t.Run(row.name, func(t *testing.T) {
			p := New()
			registry := prometheus.NewPedanticRegistry()
			p.newest.Store(row.cluster)
			registry.MustRegister(p)

			families, err := registry.Gather()
			got := map[string]float64{}
			for _, f := range families {
				got[f.GetName()] = f.GetMetric()[0].GetGauge().GetValue()
			}

			if diff := cmp.Diff(row.want, got); diff != "" || err != nil {
				t.Errorf("metrics: %v (-want +got):\n%s", err, diff)
			}

			w := httptest.NewRecorder()
			var served status.Cluster
			err = p.Routes()[0].Handle(w, httptest.NewRequest("GET", "/v1/cluster", nil))
			if err == nil {
				err = json.Unmarshal(w.Body.Bytes(), &served)
			}
			if err != nil || served.Joined != (row.cluster != nil) || served.Members == nil {
				t.Errorf("the route: %v: %s", err, w.Body)
			}
		})
	}
}

func TestProblemsKeepTheirTime(t *testing.T) {
	then, now := time.Unix(100, 0), time.Unix(200, 0)
	problems := []status.Problem{{What: "old"}, {What: "new"}}
	keepSince(problems, []status.Problem{{What: "old", Since: then}}, now)
	if diff := cmp.Diff([]status.Problem{{What: "old", Since: then}, {What: "new", Since: now}}, problems); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
