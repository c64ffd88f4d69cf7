package failover

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

func TestRunningTrackers(t *testing.T) {
	all := &trackers{
		scripts: map[string]*scriptState{"new": {unknown: true}, "good": {healthy: true}}, files: map[string]trackState{"file": {number: 3}},
		processes: map[string]trackState{"nginx": {healthy: true, number: 2}}, sessions: map[string]trackState{"router": {}},
	}

	type states = map[string]config.RunningTracker
	want := &config.RunningVRRP{
		Routers: map[string]*vrrp.Status{}, Scripts: states{"new": {}, "good": {Known: true, Healthy: true}}, Files: states{"file": {Known: true, Number: 3}},
		Processes: states{"nginx": {Known: true, Healthy: true, Number: 2}}, BFD: states{"router": {Known: true}},
	}

	if diff := cmp.Diff(want, all.running()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
