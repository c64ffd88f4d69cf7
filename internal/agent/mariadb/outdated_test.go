package mariadb

import (
	"testing"

	"github.com/drover-lvs/drover/internal/agent/mariadb/topology/topologytest"
)

func TestReplacedPrimaryIsNotToldToGoOnAlone(t *testing.T) {
	for epoch, want := range map[uint64]string{5: "alone --force", 6: outdatedCure} {
		v := ready(2, 0)
		v.Self.Writable = false // it has restarted
		v.Self.SemiSync = false
		v.LeaseHolder = ""
		topologytest.Kill(v.Servers[1])
		v.Tally.Motion.Epoch = epoch

		s := Status{Primary: "db1", Failover: new(AutoFailover), Problems: problem("db1", "READ_ONLY", "alone --force", "stays read-only")}
		explain(v, &s, "")
		if s.Problems[0].Cure != want {
			t.Errorf("the cluster has epoch %d: got the cure %q, want %q", epoch, s.Problems[0].Cure, want)
		}
	}
}
