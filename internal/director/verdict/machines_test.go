package verdict

import (
	"testing"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// TestVIPOnThePeer: the MASTER names the BACKUP that has its VIP, in place of an unknown machine.
func TestVIPOnThePeer(t *testing.T) {
	for vip, explained := range map[string]bool{"192.0.2.100": true, "192.0.2.101": false} {
		s := newSite()
		s.peer.Problems = []status.Problem{{Code: problem.VIPOnBackup, Values: status.Values{"vip": "192.0.2.100"}}}
		s.Diagnosis = []status.Problem{{Code: problem.VIPDuplicate, Values: status.Values{"vip": vip}}}

		got := Of(s.Snapshot).Problems
		if len(got) != 2 || got[0].Code != problem.VIPOnBackup || got[0].Level != status.Critical || (got[1].Cause != "") != explained {
			t.Errorf("%s: got %+v", vip, got)
		}
	}
}
