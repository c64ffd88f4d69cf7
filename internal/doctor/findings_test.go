package doctor

import (
	"testing"
	"testing/synctest"
	"time"
)

// TestFindingsDontFlap has faults whose samples look different at each poll.
func TestFindingsDontFlap(t *testing.T) {
	losesUpload := sides(request(0, repeats(3, 1448)), unseen)
	for name, row := range map[string]struct {
		rate  float64
		fault func(*visitors) func() visit
	}{
		"two symptoms": {5, func(v *visitors) func() visit {
			return v.sometimes(50, each(anywhere(losesUpload)), each(anywhere(givesUp)))
		}},
		"few clients": {0.3, func(*visitors) func() visit { return each(anywhere(givesUp)) }},
		"a third fail": {5, func(v *visitors) func() visit {
			return v.sometimes(33, each(anywhere(givesUp)), each(anywhere(isAnswered)))
		}},
	} {
		synctest.Test(t, func(t *testing.T) {
			v := newVisitors(t, dr())
			v.clients = 5
			v.come(5, 20*time.Second, each(anywhere(isAnswered)))

			changes := v.come(row.rate, 5*time.Minute, row.fault(v))
			for _, words := range changes {
				if words == "ok" {
					t.Errorf("%s: the verdict was green in between: %q", name, changes)
				}
			}

			if len(changes) == 0 || len(changes) > 8 {
				t.Errorf("%s: the verdict changed %d times: %q", name, len(changes), changes)
			}
			if v.come(0, findingMemory+recently, nil); len(v.latest) > 0 {
				t.Errorf("%s: without any client, it stays: %s", name, wordsOf(v.latest))
			}
		})
	}
}
