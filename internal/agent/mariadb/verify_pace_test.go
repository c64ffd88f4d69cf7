package mariadb

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

func TestPacerRestsAsMuchAsWritersNeed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const step = 100 * time.Millisecond

		var commits, rate float64
		last := time.Now()
		count := func(context.Context) uint64 {
			commits += rate * time.Since(last).Seconds()
			last = time.Now()
			return uint64(commits)
		}
		p := newPacer(t.Context(), count)

		for _, c := range []struct {
			name             string
			resting, working float64 // commits a second
			least            float64 // share of the time at work
		}{
			{"heartbeats", 2, 2, 1},
			{"room for both", 500, 500, 0.75},
			{"writers slow down", 500, 400, 0.25},
			{"writers stop", 500, 0, 0.05},
			{"idle again", 2, 2, 0.99},
		} {
			begin := time.Now()
			before := commits

			var worked time.Duration
			for ; time.Since(begin) < 20*time.Minute; worked += step {
				rate = c.working
				time.Sleep(step)
				count(t.Context())

				rate = c.resting
				must.NoError(t, p.rest(t.Context(), 0))
			}

			seconds := time.Since(begin).Seconds()
			if kept := (commits - before) / seconds / c.resting; kept < 0.9 || worked.Seconds() < c.least*seconds {
				t.Errorf("%s: writers kept %.2f of their rate, beside %v of work", c.name, kept, worked)
			}
		}

		begin := time.Now()
		must.NoError(t, p.rest(t.Context(), step))
		if time.Since(begin) != step {
			t.Errorf("a pause of %v took %v", step, time.Since(begin))
		}
	})
}
