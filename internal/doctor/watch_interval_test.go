package doctor

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/doctor/probe"
	"github.com/drover-lvs/drover/internal/sys/sleep"
	"github.com/drover-lvs/drover/test/must"
)

// TestWatchRestsOnlyWhenAllIsQuiet checks the time until the next poll.
func TestWatchRestsOnlyWhenAllIsQuiet(t *testing.T) {
	for _, row := range []struct {
		name           string
		fault, traffic func(*site)
		want           time.Duration
	}{
		{"idle", idle, idle, sleep.Slow},
		{"with clients", idle, from(farAway), time.Second},
		{"idle, with a problem", dropVIP, idle, time.Second},
	} {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := dr()
				row.fault(s)

				w := s.watch()
				run(t, w, s, row.traffic, time.Minute, false)

				if got := must.Get(w.Poll(t.Context(), false)).Interval; got != row.want {
					t.Errorf("the next poll is due in %v, want %v", got, row.want)
				}
			})
		})
	}
}

func TestAnotherOwnerOfAVIPIsADoubt(t *testing.T) {
	h := &vipHistory{known: true, owned: true}
	w := &Watch{vips: map[netip.Addr]*vipHistory{netip.MustParseAddr("192.0.2.100"): h}}
	if w.hasDoubts() {
		t.Error("a VIP for which only this director answers is in doubt")
	}

	h.owners = make([]probe.MAC, 1)
	if !w.hasDoubts() {
		t.Error("a VIP for which another host answers is not in doubt")
	}
}
