package usage

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

func TestRates(t *testing.T) {
	old := sample{at: time.Unix(0, 0), busy: 10, idle: 10, cards: map[int]traffic{1: {100, 100, 600}, 2: {900, 900, 1}}}
	now := sample{at: time.Unix(2, 0), busy: 11, idle: 13, steal: 0.5, cards: map[int]traffic{1: {300, 700, 600}, 2: {5, 5, 1}, 3: {999, 999, 1}}}
	old.softIRQ = map[int64]float64{0: 1, 1: 1}
	now.softIRQ = map[int64]float64{0: 1.1, 1: 2.5, 2: 99}
	if diff := cmp.Diff(&status.Usage{CPU: 0.25, Steal: 0.125, Received: 100, Sent: 300, Link: 0.5, SoftIRQ: 0.75}, now.since(old)); diff != "" {
		t.Errorf("with a card that was reset and a new one (-want +got):\n%s", diff)
	}
}
