package machines

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

func TestMetricsLeaveOutOldFigures(t *testing.T) {
	p := &Part{agents: []*agent{agentAt(1), agentAt(2)}}
	for _, a := range p.agents {
		a.receive(time.Now(), wire.Report{Health: status.Health{Usage: &status.Usage{CPU: 0.5}}}, nil)
	}

	p.agents[1].State = status.Silent
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(p)

	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}

	got := map[string][]float64{}
	for _, f := range families {
		for _, m := range f.GetMetric() {
			got[f.GetName()] = append(got[f.GetName()], m.GetGauge().GetValue())
		}
	}

	if diff := cmp.Diff([][]float64{{1, 0}, {0.5}}, [][]float64{got["drover_machine_up"], got["drover_machine_cpu_ratio"]}); diff != "" {
		t.Errorf("up and CPU (-want +got):\n%s", diff)
	}
}
