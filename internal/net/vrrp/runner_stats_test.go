package vrrp

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
)

// TestReceived: as in keepalived, an advert that fails authentication does not count as received.
func TestReceived(t *testing.T) {
	t.Parallel()

	for auth, want := range map[AuthType][2]uint64{AuthNone: {3, 0}, AuthPass: {0, 3}} {
		synctest.Test(t, func(t *testing.T) {
			var events []string
			s := &segment{}
			high := newHost(s, "high", 1, time.Now(), &events)
			low := newHost(s, "low", 2, time.Now(), &events)
			defer high.stop()
			defer low.stop()

			listener := instance(100)
			listener.Auth = auth
			listener.DownAdverts = 10
			high.set(instance(150))
			low.set(listener)
			time.Sleep(6 * time.Second)

			stats := low.Status()[0].Stats
			if diff := cmp.Diff(want, [2]uint64{stats.Received, stats.Faults[FaultAuthMatch]}); diff != "" {
				t.Errorf("authentication %s: received and refused (-want +got):\n%s", auth, diff)
			}
		})
	}
}

func TestStatusAndClear(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		var events []string
		h := newHost(&segment{}, "alone", 1, time.Now(), &events)
		defer h.stop()
		h.set(instance(150))
		time.Sleep(6 * time.Second)

		before := h.Status()[0].Stats
		if cleared := h.StatusAndClear()[0].Stats; before.Sent == 0 || !cmp.Equal(before, cleared) {
			t.Errorf("it returns %+v, want %+v with adverts", cleared, before)
		}
		if diff := cmp.Diff(Stats{}, h.Status()[0].Stats); diff != "" {
			t.Errorf("afterwards (-want +got):\n%s", diff)
		}
	})
}
