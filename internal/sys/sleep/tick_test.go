package sleep

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestTicks(t *testing.T) {
	const ms = time.Millisecond
	waits := map[string]func(time.Duration){
		"Tick":   func(d time.Duration) { <-Tick(d) },
		"ToTick": func(d time.Duration) { _ = ToTick(context.Background(), d) },
		"Paced":  func(d time.Duration) { time.Sleep(Paced(d, d)) },
	}

	for name, wait := range waits {
		for interval, want := range map[time.Duration][]time.Duration{
			Quick:           {400 * ms, 800 * ms, 1000 * ms, 1400 * ms},
			time.Second:     {1000 * ms, 2000 * ms, 3000 * ms, 4000 * ms},
			5 * time.Second: {5000 * ms, 10000 * ms, 15000 * ms, 20000 * ms},
		} {
			synctest.Test(t, func(t *testing.T) {
				var got []time.Duration
				for start := time.Now(); len(got) < len(want); got = append(got, time.Since(start)) {
					time.Sleep(70 * ms) // the poll's own work
					wait(interval)
				}

				if diff := cmp.Diff(want, got); diff != "" {
					t.Errorf("%s(%v) (-want +got):\n%s", name, interval, diff)
				}
			})
		}
	}
}

func TestCostlyPollRests(t *testing.T) {
	if got := Paced(time.Second, 3*time.Second); got != 3*time.Second {
		t.Errorf("the pause is %v", got)
	}
}

func TestElapsed(t *testing.T) {
	from := time.Now()
	for apart, want := range map[time.Duration]bool{2100 * time.Millisecond: false, 2900 * time.Millisecond: true, 3 * time.Second: true} {
		if got := Elapsed(from, from.Add(apart), 3*time.Second); got != want {
			t.Errorf("polls that are %v apart: %t", apart, got)
		}
	}
}

func TestIdlePollSlowsDown(t *testing.T) {
	for busy, want := range map[bool]time.Duration{true: Quick, false: Slow} {
		if got := SlowUnless(busy, Quick); got != want {
			t.Errorf("busy %t: got %v, want %v", busy, got, want)
		}
	}
}
