package failover

import (
	"testing"

	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

func TestUnableAndCutOffAddUp(t *testing.T) {
	t.Parallel()

	r := &Manager{trackers: newTrackers(nil, nil)}
	r.SetUnable(map[string]bool{"unable": true})
	r.SetCutOff(map[string]bool{"cut off": true})

	for name, want := range map[string]int{"unable": vrrp.LastResort, "cut off": vrrp.LastResort, "well": 100} {
		r.trackers.tracks = map[string]*vrrpconf.Track{name: {}}
		got := r.trackers.evaluate(&vrrpconf.Instance{Name: name, Priority: 100})
		if got.Priority != want || len(got.Faults) > 0 {
			t.Errorf("%s: %+v, want priority %d", name, got, want)
		}
	}
}
