package clientcheck

import (
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

func TestFaults(t *testing.T) {
	const silent, peer = checker.NoSYNACK, 9
	for name, row := range map[string]struct {
		senders []int
		early   bool // the fault is there from the start
		fault   func(trip) checker.Stage
		want    string
		unsent  string
	}{
		"one server answers 500":    {[]int{peer}, false, when(checker.WrongStatus, toSecond), "m9 routed 2 status;", ""},
		"the sender's own server":   {[]int{2, 3}, false, when(checker.WrongStatus, toSecond), "m3 routed 2 status;", ""},
		"the only sender's server":  {[]int{2}, false, when(checker.WrongStatus, toSecond), "m2 routed 2 status;", ""},
		"one server falls silent":   {[]int{peer}, false, when(silent, toSecond), "m9 2 silent;m9 routed 2 silent;", ""},
		"it stalls from the start":  {[]int{peer}, true, when(checker.Stalled, toSecond), "m9 2 stalled;m9 routed 2 stalled;", ""},
		"the router drops":          {[]int{peer}, false, when(lost, routed), "m9 routed lost;", ""},
		"the router sends it back":  {[]int{peer}, false, when(checker.Looped, routed), "m9 routed lost;", ""},
		"nothing arrives":           {[]int{peer}, false, when(lost, always), "m9 lost;m9 routed lost;", ""},
		"no hairpin":                {[]int{peer}, true, when(lost, routed), "", ""},
		"a router that tracks TCP":  {[]int{peer}, true, when(checker.Stalled, routed), "", ""},
		"a server filters a sender": {[]int{peer, 1}, true, when(silent, func(t trip) bool { return t.from == peer && t.to == 2 }), "", ""},
		"it ignores two senders":    {[]int{peer, 1}, true, when(checker.SYNRefused, toSecond), "m1 2 refused;m1 routed 2 refused;m9 2 refused;m9 routed 2 refused;", ""},
		"replies bypass us":         {[]int{peer, 8}, true, when(silent, always), "", "m9: it has never got a response from"},
		"the VIP is out of reach":   {[]int{peer}, true, when(lost, always), "", "m9: no response from the VIP has ever reached it, and no response has ever come through its router"},
		"an old version":            {[]int{peer}, true, when(checker.NotSent, always), "", "m9: too old"},
		"an old and a new one":      {[]int{peer, 1}, true, when(checker.NotSent, func(t trip) bool { return t.from == peer }), "", ""},
		"nobody":                    {nil, true, when(lost, always), "", "no other director or agent answers"},
	} {
		synctest.Test(t, func(t *testing.T) {
			m := newModel(t, row.senders...)
			healthy := m.fault
			if !row.early {
				m.rounds(2)
			}

			m.fault = row.fault
			m.rounds(4)

			s := m.Status()
			if m.failures() != row.want || !strings.HasPrefix(s.Unsent, row.unsent) || (s.Unsent == "") != (row.unsent == "") || row.unsent != "" && !s.Passed.IsZero() {
				t.Errorf("%s: got %q and %+v, want %q and %q", name, m.failures(), s, row.want, row.unsent)
			}

			m.fault = healthy
			m.rounds(1)
			if m.failures() != "" {
				t.Errorf("%s: %q outlasts the fault", name, m.failures())
			}

			m.rounds(7)
			if len(row.senders) > 0 && (m.Status().Unsent != "" || time.Since(m.Status().Passed) > delay) {
				t.Errorf("%s: no request passes afterwards: %+v", name, m.Status())
			}
		})
	}
}

// TestSpeed breaks a server just after a round, while other clients make the choice of servers random.
func TestSpeed(t *testing.T) {
	late := 0
	for seed := range uint64(200) {
		synctest.Test(t, func(t *testing.T) {
			m := newModel(t, 1, 3)
			random := rand.New(rand.NewPCG(seed, 0))
			m.choose = func() int { return 1 + random.IntN(3) }
			m.rounds(3)
			m.fault = when(checker.Stalled, toSecond)
			go m.Round(t.Context(), &m.Site)
			_ = sleep.For(t.Context(), 20*time.Second-delay-time.Millisecond)
			if m.failures() == "" {
				late++
			}
		})
	}

	if late > 2 {
		t.Errorf("%d of 200 faults took more than 20 s", late)
	}
}

func TestOneLostRequest(t *testing.T) {
	for _, blind := range []bool{false, true} {
		for _, stage := range []checker.Stage{lost, checker.NoSYNACK, checker.SYNRefused, checker.WrongStatus} {
			synctest.Test(t, func(t *testing.T) {
				m := newModel(t, 9)
				m.blind = blind

				for range 3 {
					m.rounds(2)
					next := m.sent + 1
					m.fault = when(stage, func(trip) bool {
						if m.failures() != "" {
							t.Errorf("one %s request raises %q", stage, m.failures())
						}
						return m.sent == next
					})
				}
			})
		}
	}
}

func TestCost(t *testing.T) {
	for name, row := range map[string]struct {
		senders []int
		change  func(*model)
		pages   int
	}{
		"a director":   {[]int{9, 1, 2, 3}, func(*model) {}, 3},
		"real servers": {[]int{2, 3}, func(*model) {}, 3},
		"no table":     {[]int{9}, func(m *model) { m.blind = true }, 3},
		"five servers": {[]int{9}, func(m *model) { m.Servers = append(m.Servers, server(4), server(5)) }, 3},
		"one server":   {[]int{9}, func(m *model) { m.Servers = m.Servers[:1] }, 1},
		"no server":    {[]int{9}, func(m *model) { m.Servers = nil }, 0},
		"persistence": {[]int{5, 6, 7, 8, 9}, func(m *model) {
			m.Sticky = true
			m.choose = func() int { return 1 }
		}, 6},
		"all pages broken": {[]int{9}, func(m *model) { m.fault = when(checker.WrongStatus, always) }, 6},
	} {
		synctest.Test(t, func(t *testing.T) {
			m := newModel(t, row.senders...)
			row.change(m)
			m.rounds(3)
			m.pages = 0
			m.rounds(10)
			if m.pages > 10*row.pages || m.pages <= 10*(row.pages-1) || m.Status().Rounds != 13 || m.Status().Unsent != "" {
				t.Errorf("%s: %d pages in ten rounds, want %d each: %+v", name, m.pages, row.pages, m.Status())
			}
		})
	}
}

func TestFailuresEnd(t *testing.T) {
	for name, change := range map[string]func(*model){
		"the server leaves the pool": func(m *model) {
			m.Servers = m.Servers[:1]
			m.rounds(1)
		},
		"the sender falls silent": func(m *model) {
			m.Senders = nil
			m.rounds(1)
		},
		"the sender refuses": func(m *model) {
			m.fault = when(checker.NotSent, always)
			m.rounds(1)
		},
		"the server gets no request": func(m *model) {
			m.choose = func() int { return 1 }
			m.rounds(13)
		},
		"the director stands by": func(m *model) { m.Suspend() },
	} {
		synctest.Test(t, func(t *testing.T) {
			m := newModel(t, 9)
			m.fault = when(checker.WrongStatus, toSecond)
			m.rounds(2)
			if m.failures() == "" {
				t.Fatal("nothing fails")
			}

			change(m)
			if m.failures() != "" {
				t.Errorf("%s: %q stays", name, m.failures())
			}
		})
	}
}

func TestWithoutTheTable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newModel(t, 9)
		m.blind = true
		m.fault = when(checker.WrongStatus, toSecond)
		m.rounds(1)
		if m.failures() != "m9 status;" {
			t.Errorf("got %q", m.failures())
		}
	})
}

func TestRouterAfterFailover(t *testing.T) {
	for worked, want := range map[bool]string{false: "", true: "m9 routed lost;"} {
		synctest.Test(t, func(t *testing.T) {
			m := newModel(t, 9)
			m.Learn(&status.ClientCheck{Ways: []status.RequestWay{{Router: router, Worked: worked}}})
			m.fault = when(lost, routed)
			m.rounds(1)
			if m.failures() != want {
				t.Errorf("got %q, want %q", m.failures(), want)
			}
		})
	}
}

func TestFailureOutlastsFailover(t *testing.T) {
	for want, before := range map[string][]status.RequestFailure{"": nil, "m9 2 silent;": {{From: "m8", Server: server(2)}}} {
		synctest.Test(t, func(t *testing.T) {
			m := newModel(t, 9)
			m.Brief = true
			m.Learn(&status.ClientCheck{Failures: before})
			m.fault = when(checker.NoSYNACK, toSecond)
			m.rounds(2)

			if m.failures() != want {
				t.Errorf("got %q, want %q", m.failures(), want)
			}
		})
	}
}

func TestPassEndsALearnedOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newModel(t, 1, 9)
		m.Learn(&status.ClientCheck{Failures: []status.RequestFailure{{From: "m8"}}})

		// A firewall has always kept one sender from the VIP.
		m.fault = when(lost, func(t trip) bool { return t.from == 1 })
		m.rounds(8)

		if m.failures() != "" {
			t.Errorf("got %q although the other sender is served", m.failures())
		}
		if len(m.tally.suspects) > 0 {
			t.Errorf("still suspects %v", m.tally.suspects)
		}
	})
}

func TestWhatIsNoSuccess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newModel(t, 1)
		m.Servers = m.Servers[:1]
		m.rounds(2)
		if !m.Status().Passed.IsZero() || !strings.Contains(m.Status().Unsent, "back to this real server") {
			t.Errorf("a server's request to itself: %+v", m.Status())
		}

		m = newModel(t, 9)
		m.Brief = true
		m.fault = when(checker.NoSYNACK, toSecond)
		m.rounds(1)
		if len(m.Status().Unreached) != 1 || m.Status().Unreached[0] != server(2) || len(m.Status().Ways) != 1 {
			t.Errorf("a server that never answers: %+v", m.Status())
		}
	})
}

func TestTrialsOfRoutersAreLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newModel(t, 9)
		tried := false
		m.Mode = "dr"
		m.Trials = make(chan struct{}, 1)

		m.fault = func(t trip) checker.Stage {
			tried = tried || t.byRouter
			return ""
		}

		m.Trials <- struct{}{}
		m.rounds(1)
		if tried {
			t.Error("the router was tried out of turn")
		}

		<-m.Trials
		m.rounds(1)
		if !tried || len(m.Trials) != 0 || m.Status().Mode != "dr" || m.Status().Timeout != 3 {
			t.Errorf("tried: %v, trials: %d, status: %+v", tried, len(m.Trials), m.Status())
		}

		only := newModel(t, 9)
		only.Trials = m.Trials
		only.fault = when(checker.NotSent, func(t trip) bool { return !t.byRouter })
		only.Trials <- struct{}{}
		time.AfterFunc(delay-time.Second, func() { <-only.Trials })
		only.rounds(1)
		if only.Status().Passed.IsZero() {
			t.Errorf("a round without another way must wait longer: %+v", only.Status())
		}
	})
}

func TestLateRoundKeepsItsFailures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newModel(t, 9)
		m.fault = when(checker.WrongStatus, toSecond)
		m.rounds(1)

		since := m.Status().Failures[0].Since
		_ = sleep.For(t.Context(), 2*forgetAfter)
		m.rounds(1)
		if !m.Status().Failures[0].Since.Equal(since) {
			t.Errorf("the failure began anew: %+v", m.Status().Failures)
		}
	})
}

// TestEachServerGetsItsTurn has the scheduler send only every twentieth request to the last of four servers.
func TestEachServerGetsItsTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newModel(t, 9)
		m.Servers = append(m.Servers, server(4))

		// Other clients take that server's turns, unless the requests come in quick succession.
		var last time.Time
		inARow, visits := 0, 0
		m.choose = func() int {
			inARow++
			if time.Since(last) > time.Second {
				inARow = 1
			}

			last = time.Now()
			if inARow != 20 {
				return inARow%3 + 1
			}

			visits++
			return 4
		}

		const minutes = 3
		m.rounds(6*minutes + 1)
		if most := minutes*(6*goal+20) + 2*goal; visits != minutes || m.sent > most {
			t.Errorf("%d of %d requests reached that server, want %d of at most %d", visits, m.sent, minutes, most)
		}
	})
}

func TestRepliesFromAnotherAddress(t *testing.T) {
	for mode, want := range map[string]string{"dr": "m9 2 source;m9 routed 2 source;", "": ""} {
		synctest.Test(t, func(t *testing.T) {
			m := newModel(t, 9)
			m.Mode = mode
			m.fault = when(checker.WrongSource, toSecond)
			m.rounds(3)

			if got := m.failures(); got != want {
				t.Errorf("mode %q: got %q, want %q", mode, got, want)
			}
		})
	}
}

func TestOnePassEndsNoConfirmedFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newModel(t, 9)
		m.rounds(2)
		m.fault = when(checker.WrongStatus, toSecond)
		m.rounds(1)

		requests := 0
		m.fault = when(checker.WrongStatus, func(t trip) bool {
			if toSecond(t) {
				requests++
			}
			return toSecond(t) && requests%provingPasses == 0
		})

		for round := range 5 {
			m.rounds(1)
			if got, want := m.failures(), "m9 routed 2 status;"; got != want {
				t.Errorf("round %d: got %q, want %q", round, got, want)
			}
		}
	})
}
