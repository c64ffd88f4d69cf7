package front

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestUnreadUploadsStayWithinTheBudget(t *testing.T) {
	const limit = 16 * frameSize

	for _, row := range []struct {
		name, target string
		ofOthers     int64 // bytes that other connections use
		uploads      uint32
		wantResets   int
	}{
		{"stalled uploads", "/sleep?5", 0, 20, 4},
		{"uploads that are read", "/count", 0, 100, 0},
		{"others have spent the budget", "/sleep?5", limit, uploadShare/frameSize + 1, 1},
	} {
		withRig(t, row.name, func(t *testing.T, r *rig) {
			budget := r.server.settings.Uploads
			budget.SetLimit(limit)
			budget.used.Add(row.ofOthers)

			c := r.greet(initialWindow)
			for i := range row.uploads {
				c.post(2*i+1, row.target)
				_ = c.WriteData(2*i+1, false, make([]byte, frameSize))
				synctest.Wait()
			}

			time.AfterFunc(time.Second, func() { c.Close() })
			resets := 0
			for event, err := c.next(); err == nil; event, err = c.next() {
				resets += strings.Count(event, "ENHANCE_YOUR_CALM")
			}

			if resets != row.wantResets || budget.LastFull().IsZero() != (resets == 0) {
				t.Errorf("got %d resets, the last at %v; want %d", resets, budget.LastFull(), row.wantResets)
			}

			r.at(9) // for the handlers
			if left := budget.used.Load() - row.ofOthers; left != 0 {
				t.Errorf("%d bytes still count", left)
			}
		})
	}
}
