package topology_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology/topologytest"
	"github.com/drover-lvs/drover/internal/net/gtid"
)

func TestHealthy(t *testing.T) {
	if !topologytest.Running(3).Healthy() {
		t.Error("a primary with two witnesses is not healthy")
	}

	for fault, inject := range map[string]func(primary, replica *topology.State){
		"a read-only primary":            func(p, _ *topology.State) { p.Writable = false },
		"a primary that is alone":        func(p, _ *topology.State) { p.Record.Alone = topology.Alone },
		"a primary that counts one":      func(p, _ *topology.State) { p.AckerCount = 1 },
		"a silent replica":               func(_, r *topology.State) { topologytest.Kill(r) },
		"a replica without a record":     func(_, r *topology.State) { r.Record.Epoch = 0 },
		"a replica that is no witness":   func(_, r *topology.State) { r.Witness = false },
		"a replica that does not apply":  func(_, r *topology.State) { r.Source.Applying = false },
		"a replica with its own commits": func(_, r *topology.State) { r.Applied = gtid.List{{Server: r.ID, Seq: 101}} },
	} {
		l := topologytest.Running(3)
		inject(l[0], l[2])

		if l.Healthy() {
			t.Errorf("%s counts as healthy", fault)
		}
	}
}

func TestCommitsAreOnlyProgress(t *testing.T) {
	s := topologytest.Running(2)[1]
	before := s.WithoutProgress()

	topologytest.SetPosition(&s.Facts, 200)
	s.Purged = s.Applied
	s.Waiting = true
	s.Record.Heartbeat++
	s.Source.Received = s.Applied
	s.Source.RelayFile = "relay.2"
	s.Source.RelayPos++
	s.Source.LogFile = "bin.2"
	s.Source.LogPos++

	if diff := cmp.Diff(before, s.WithoutProgress()); diff != "" {
		t.Errorf("(-before +after):\n%s", diff)
	}
}
