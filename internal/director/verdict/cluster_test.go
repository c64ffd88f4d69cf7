package verdict

import (
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

func TestClusterProblemsReachTheVerdict(t *testing.T) {
	away := problem.Describe(problem.ClusterMemberAway, time.Time{}, status.Values{"machine": "rs1", "director": "lvs1"})
	for _, p := range Of(&status.Snapshot{Cluster: &status.Cluster{Problems: []status.Problem{away}}}).Problems {
		if p.What == "rs1 is away from the cluster" && p.Level == status.Warning {
			return
		}
	}

	t.Error("the verdict lacks the member that is away")
}
