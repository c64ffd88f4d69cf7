package doctor

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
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

// TestCauseOutlastsAServedClient: the servers have no route back to most clients.
func TestCauseOutlastsAServedClient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := dr()
		w := s.watch()
		setRoutes := func(lost bool) {
			for _, m := range s.machines {
				m.noRouteBack = lost
			}
		}
		traffic := func(p pattern) func(*site) {
			return func(s *site) {
				from(farAway)(s)
				sampling(6, p)(s)
			}
		}

		run(t, w, s, traffic(always(isServed)), 5*time.Second, false)
		setRoutes(true)
		run(t, w, s, traffic(always(isStuck)), 10*time.Second, false)

		setRoutes(false)
		want := []string{"server_no_return_route 192.0.2.13", "server_no_return_route 192.0.2.12", "server_no_return_route 192.0.2.11"}
		mostStuck := func(n int) (exchange, byte) { return []exchange{isServed, isStuck, isStuck, isStuck}[n%4], 10 }
		if _, last := run(t, w, s, traffic(mostStuck), 5*time.Second, false); !cmp.Equal(want, last) {
			t.Errorf("while some clients fail: got %q, want %q", last, want)
		}
		if _, last := run(t, w, s, traffic(always(isServed)), 12*time.Second, false); len(last) > 0 {
			t.Errorf("after the repair: got %q", last)
		}
	})
}

func TestProblemStaysWhileACheckRetries(t *testing.T) {
	for name, row := range map[string]struct {
		fault   func(*site)
		traffic func(*site)
		want    string
	}{
		"found by samples": {idle, sampling(6, every(3, isClosed)), "clients_closed 192.0.2.12"},
		"found by probes":  {func(s *site) { s.machines[1].off = true }, from(farAway), "server_unreachable 192.0.2.12"},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := dr()
			w := s.watch()
			run(t, w, s, sampling(6, always(isServed)), 5*time.Second, false)
			row.fault(s)
			run(t, w, s, row.traffic, 10*time.Second, false)

			retrying := status.ServerStatus{Address: s.Services[0].Destinations[1].Addr, Forwarding: "Route", Alive: true, Checks: []status.CheckStatus{{Up: true, Failures: 1}}}
			s.Pools = []status.VirtualStatus{{Service: []string{"tcp/" + vip.String()}, Servers: []status.ServerStatus{retrying}}}
			if _, last := run(t, w, s, row.traffic, 3*time.Second, false); !cmp.Equal([]string{row.want}, last) {
				t.Errorf("%s: got %q, want %q", name, last, row.want)
			}
		})
	}
}

func TestWhatEndsAFinding(t *testing.T) {
	now := time.Now()
	for name, row := range map[string]struct {
		outcomes []outcome
		age      time.Duration // of the finding's last evidence
		ends     bool
	}{
		"a client is served":         {[]outcome{served}, time.Second, true},
		"no client comes":            {nil, time.Second, false},
		"a connection shows nothing": {[]outcome{undecided}, time.Second, false},
		"no client comes for long":   {nil, findingMemory, true},
		"a rare client still fails":  {[]outcome{stuck}, findingMemory, false},
	} {
		s := &server{service: &lvs.ServiceState{}, dest: lvs.Destination{Weight: 1}, history: &history{}}
		s.finding = &finding{failingAt: now.Add(-row.age)}

		f := &Facts{At: now, sampled: map[*server][]sample{}}
		for _, o := range row.outcomes {
			f.sampled[s] = append(f.sampled[s], sample{Sample: &lvs.Sample{Began: now}, outcome: o})
		}

		if ended := f.nextFinding(s, nil) == nil; ended != row.ends {
			t.Errorf("%s: ended is %v, want %v", name, ended, row.ends)
		}
	}
}

func TestFreshFindingTakesOver(t *testing.T) {
	s := &server{service: &lvs.ServiceState{}, dest: lvs.Destination{Weight: 1}, history: &history{}}
	s.finding = &finding{servers: 1}

	if new(Facts).stillHolds(s, &finding{servers: 1}, nil) {
		t.Error("the old finding holds, although a fresh one covers it")
	}
}
