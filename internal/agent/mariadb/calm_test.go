package mariadb

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/daemon"
)

// watchRound is the part of the agent's loop that reads the servers.
func (s *site) watchRound(ctx context.Context, w *calmWatch) Status {
	time.Sleep(watchEvery)

	w.poll(ctx, s.Cluster)
	status := s.describe(true)

	time.Sleep(time.Nanosecond) // the clock stands still during requests
	s.inspectSelf(ctx)
	w.note(s.Cluster, &status)
	return status
}

func onSite(t *testing.T, layout string, test func(context.Context, *site)) {
	config := isolate(t)
	synctest.Test(t, func(t *testing.T) { test(t.Context(), newSite(t, config, layout)) })
}

// calmDown runs the agent's loop until just after its last inspection for a while.
func (s *site) calmDown(ctx context.Context) *calmWatch {
	w := &calmWatch{}
	for range calmAfter/watchEvery + 1 {
		s.watchRound(ctx, w)
	}
	return w
}

// countRequests returns how often db3 is inspected and pinged while f runs.
func (s *site) countRequests(f func()) (inspections, pings int) {
	m := s.mocks[2]

	s.mu.Lock()
	m.inspections = 0
	m.pings = 0
	s.mu.Unlock()

	f()

	s.mu.Lock()
	defer s.mu.Unlock()
	return m.inspections, m.pings
}

func TestCalmAgentPingsTheOthers(t *testing.T) {
	command := func(ctx context.Context, s *site) (any, error) {
		w := s.calmDown(ctx)

		inspections, pings := s.countRequests(func() {
			for range 29 {
				s.watchRound(ctx, w)
			}
		})

		return fmt.Sprint(inspections, " inspections, ", pings, " pings"), nil
	}

	play(t, command, []scenario{
		{"db1 of 3", "", "0 inspections, 29 pings", ""},
		{"db2 of 3", "", "0 inspections, 29 pings", ""},
		{"db2 of 3", "db1 is busy", "0 inspections, 29 pings", ""},
		{"db1 of 3", "db2 stops applying", "34 inspections, 0 pings", ""}, // five are test logins
		{"db1 of 3", "db2 is unsafe", "34 inspections, 0 pings", ""},
	})
}

func TestCalmAgentShowsNewPositions(t *testing.T) {
	command := func(ctx context.Context, s *site) (any, error) {
		w := s.calmDown(ctx)
		before := s.watchRound(ctx, w).Servers[2]
		after := s.watchRound(ctx, w).Servers[2]

		return fmt.Sprint(before.Position != after.Position, *after.Behind, *after.Lag), nil
	}

	play(t, command, []scenario{{"db2 of 3", "", "true 0 0", ""}})
}

func TestInspectionReplacesPingedPosition(t *testing.T) {
	command := func(ctx context.Context, s *site) (any, error) {
		w := s.calmDown(ctx)
		s.watchRound(ctx, w)
		pinged := s.servers[2].position().String()

		time.Sleep(watchEvery)
		s.probeAll(ctx)
		return s.servers[2].position().String() != pinged, nil
	}

	play(t, command, []scenario{{"db2 of 3", "", "true", ""}})
}

func TestCalmAgentNoticesFaults(t *testing.T) {
	const (
		atOnce = 1                              // round
		late   = int(inspectEvery / watchEvery) // only the server's own agent sees it sooner
	)

	for _, c := range []struct {
		layout, fault string
		rounds        int
	}{
		{"db2 of 3", "db1 dies", atOnce},
		{"db2 of 3", "db1 restarts", atOnce},
		{"db2 of 3", "db1 hangs", atOnce},
		{"db2 of 3", "db1 goes alone", atOnce},
		{"db2 of 3", "db3 takes over", atOnce},
		{"db2 of 3", "db3 is writable", atOnce},
		{"db2 of 3", "db3 stops applying", atOnce},
		{"db2 of 3", "db3 stalls", atOnce},
		{"db2 of 3", "db2 is unsafe", atOnce},
		{"db2 of 3", "db2 filters", atOnce},
		{"db2 of 3", "db2 runs DELETE", atOnce},
		{"db2 of 3", "db2 has an event", atOnce + 1}, // it takes a round to see that a repair is due
		{"db1 of 3", "db1 has an event", atOnce},
		{"db1 of 3", "db1 has a stranger", atOnce},
		{"db1 of 3", "db1 stops waiting", atOnce},
		{"db2 of 3", "db3 is unsafe", late},
		{"db2 of 3", "db3 filters", late},
	} {
		t.Run(c.layout+": "+c.fault, func(t *testing.T) {
			onSite(t, c.layout, func(ctx context.Context, s *site) {
				w := s.calmDown(ctx)
				before := w.inspectedAt
				s.injectAll(c.fault)

				rounds := 0
				for ; w.inspectedAt.Equal(before) && rounds <= late; rounds++ {
					s.watchRound(ctx, w)
				}

				if rounds != c.rounds {
					t.Errorf("the next inspection is in round %d, want %d", rounds, c.rounds)
				}
			})
		})
	}
}

// TestCalmAgentKeepsItsFactsTogether: a repair reads the local replica again, which then seems to be ahead of its primary.
func TestCalmAgentKeepsItsFactsTogether(t *testing.T) {
	command := func(ctx context.Context, s *site) (any, error) {
		w := s.calmDown(ctx)
		s.watchRound(ctx, w)
		err := s.self.refresh(ctx)

		return s.watchRound(ctx, w).Problems, err
	}

	play(t, command, []scenario{{"db2 of 3", "", "[]", ""}})
}

func TestCalmPilotPingsTheOthers(t *testing.T) {
	command := func(ctx context.Context, s *site) (any, error) {
		running, stop := context.WithTimeout(ctx, 40*time.Second+time.Millisecond)
		defer stop()

		inspections, pings := s.countRequests(func() {
			newPilot(s.Cluster, func(daemon.Event) {}).steer(running, s.quorum.session)
		})

		return fmt.Sprint(when(inspections <= 3, "few "), "inspections", when(pings > 70, ", pings")), nil
	}

	play(t, command, []scenario{
		{"db1 of 3", "automatic", "few inspections, pings", ""},
		{"db2 of 3", "automatic", "few inspections, pings", ""},
		{"db1 of 3", "automatic, db2 dies", "inspections", ""},
	})
}
