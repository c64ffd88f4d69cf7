package connsync

import (
	"testing"
	"time"
)

func TestScanPacer(t *testing.T) {
	const ms = time.Millisecond
	for _, row := range []struct {
		name  string
		scans []time.Duration
		want  time.Duration
	}{
		{"a small table", []time.Duration{ms, ms}, scanInterval},
		{"a large table", []time.Duration{50 * ms, 60 * ms}, time.Second},
		{"a stall", []time.Duration{10 * ms, 2 * time.Second}, 200 * ms},
		{"after a stall", []time.Duration{10 * ms, 2 * time.Second, 10 * ms}, 200 * ms},
	} {
		var p scanPacer
		for _, took := range row.scans {
			p.record(took)
		}

		if got := p.pause(); got != row.want {
			t.Errorf("%s: the pause is %v, want %v", row.name, got, row.want)
		}
	}
}

// TestBusyTime: work counts, and waiting does not.
func TestBusyTime(t *testing.T) {
	t.Parallel()
	const wait = 100 * time.Millisecond
	if took := busyTime(func() { <-time.After(wait) }); took <= 0 || took > wait/2 {
		t.Errorf("waiting for %v counts as %v", wait, took)
	}
}
