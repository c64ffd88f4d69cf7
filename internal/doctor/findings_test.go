package doctor

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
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
		"a fifth fail": {5, func(v *visitors) func() visit {
			return v.sometimes(20, each(anywhere(givesUp)), each(anywhere(isAnswered)))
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

func TestNextProblemOfTheSameClientsNeedNotWait(t *testing.T) {
	about := func(code status.Code, service string) []status.Problem {
		return []status.Problem{problem.Describe(code, time.Time{}, status.Values{"service": service})}
	}

	for service, want := range map[string]int{"192.0.2.100:80": 1, "192.0.2.100:443": 0} {
		var w Watch
		w.lasting(time.Now(), about(problem.ServerLacksVIP, "192.0.2.100:80"))
		if got := w.lasting(time.Now(), about(problem.ClientsStuck, service)); len(got) != want {
			t.Errorf("%s: got %v, want %d problems", service, got, want)
		}
	}
}

func TestSameProblemAtASiblingNeedNotWait(t *testing.T) {
	at := func(service, server string) []status.Problem {
		values := status.Values{"service": service, "address": server, "server": server}
		return []status.Problem{problem.Describe(problem.ServerNoReturnRoute, time.Time{}, values)}
	}

	for service, want := range map[string]int{"192.0.2.100:80": 1, "192.0.2.100:443": 0} {
		w := Watch{reported: at("192.0.2.100:80", "192.0.2.11")}
		if got := w.lasting(time.Now(), at(service, "192.0.2.12")); len(got) != want {
			t.Errorf("%s: got %v, want %d problems", service, got, want)
		}
	}
}
