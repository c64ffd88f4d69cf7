package topology

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestEitherClockEndsThePeriod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		now := time.Now().UnixMilli()
		past := []PastFailover{{now - 1000, 5000}, {now + 9000, 4000}, {now - 999, 4001}}
		r := Record{Heartbeat: 5 * time.Second, Notes: Notes{FailoversNote: EncodeNote(past)}}
		if got := r.RecentFailovers(time.Second); len(got) != 1 || got[0] != past[2] {
			t.Errorf("got %v, want only the last of %v", got, past)
		}
	})
}
