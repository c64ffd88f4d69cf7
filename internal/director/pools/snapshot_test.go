package pools

import (
	"testing"
	"testing/synctest"

	"github.com/drover-lvs/drover/test/must"
)

func TestStatusHasTheQuorumAsWeights(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		vs := virtual(1, 11, 12, 13, 14)
		vs.QuorumPercent = 75
		vs.HysteresisPercent = 25

		s := newScene(t, vs)
		s.run()
		defer s.end()

		snapshot := must.Get(s.daemon.Snapshot(t.Context()))
		if v := snapshot.VirtualServers[0]; v.Needed != 3 || v.Hysteresis != 1 {
			t.Errorf("got quorum %d and hysteresis %d, want 3 and 1", v.Needed, v.Hysteresis)
		}
	})
}
