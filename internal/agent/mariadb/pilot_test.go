package mariadb

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/decide"
	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/daemon"
)

// steer runs the local agent's pilot for a while. It returns the pilot's events, and what it leaves in the store.
func steer(period time.Duration) func(context.Context, *site) (any, error) {
	return func(ctx context.Context, s *site) (any, error) {
		var events []string
		p := newPilot(s.Cluster, func(e daemon.Event) { events = append(events, e.State) })
		running, stop := context.WithTimeout(ctx, period+time.Millisecond) // between two steps
		defer stop()

		p.steer(running, s.quorum.session)
		v := s.quorum.view(&s.config, s.servers, s.self, s.quorum.list(ctx))
		return fmt.Sprint(events, when(v.LeaseHolder != "", " lease "+v.LeaseHolder), when(v.RecentFailovers > 0, " counted"), when(*p.failure.Load() != "", " failing")), nil
	}
}

func TestPilotOfAPrimary(t *testing.T) {
	play(t, steer(5*time.Second), []scenario{
		{"db1 of 2", "automatic", "[] lease db1", ""},
		{"db1 of 2", "automatic, later round", "[] lease db1", "round 8"},
		{"db1 of 2", "automatic, later epoch", "[] lease db1", ""},
		{"db1 of 2", "automatic, db1 goes alone", "[] lease db1", "round 1 alone"},
		{"db1 of 2", "automatic, db2 dies", "[ALONE] lease db1", db1Alone + ", round 1 alone"},
		{"db1 of 2", "automatic, never alone, db2 dies", "[] lease db1", ""},
		{"db1 of 2", "automatic, db2 dies, voted out", "[] lease db1", ""},
		{"db1 of 2", "automatic, db2 restarts, db2 is locked", "[] lease db1", ""},
		{"db1 of 2", "automatic, db2 restarts, db2 detaches at GET_LOCK", "[FAILED] lease db1 failing", "db2 detached"},
		{"db1 of 2", "automatic, db2 dies, db1 beats at GET_LOCK", "[] lease db1", ""},
		{"db2 of 2", "automatic, db1 dies, db2 takes over, db2 restarts", "[ALONE] lease db2", db2Alone + ", round 1 alone"},
		{"db1 of 2", "automatic, db1 dies after 4.65s", "[]", "db1 down"},
	})
}

func TestPilotOfAReplica(t *testing.T) {
	play(t, steer(5*time.Second), []scenario{
		{"db2 of 2", "automatic", "[]", ""},
		{"db2 of 2", "automatic, db1 dies", "[FAILOVER] lease db2 counted", db2Alone + ", new epoch round 1 alone"},
		{"db2 of 2", "automatic, db1 dies, voted alone", "[]", ""},
		{"db2 of 2", "automatic, db1 restarts", "[OPENED]", db1Protected + ", new epoch round 2"},
		{"db1 of 2", "automatic, db2 takes over", "[REJOINED]", swapped},
		{
			"db3 of 3", "automatic, db3 stops receiving, db1 commits, db1 dies, db2 takes over, db2 purges",
			"[RESCUED REJOINED]", db2Leads + " cloned",
		},
	})

	// The fault comes while the pilot only pings the others.
	play(t, steer(15*time.Second), []scenario{
		{"db2 of 2", "automatic, db1 dies after 10s", "[FAILOVER] lease db2 counted", "db1 down, " + db2Alone + ", new epoch round 1 alone"},
		{"db1 of 2", "automatic, db2 dies after 10s", "[ALONE] lease db1", db1Alone + ", db2 down, round 1 alone"},
	})

	play(t, steer(2500*time.Millisecond), []scenario{
		{"db2 of 2", "automatic, db1 is silent", "[FAILOVER] lease db2 counted", db2Alone + ", new epoch round 1 alone"},
	})
}

// The pilot's view is old when it acts.
func TestTermBeginsOnlyIfStillDue(t *testing.T) {
	play(t, func(ctx context.Context, s *site) (any, error) {
		s.probeAll(ctx)
		return nil, s.beginTerm(ctx, s.self)
	}, []scenario{
		{"db1 of 2", "automatic, db1 goes alone", "error: not needed", ""},
		{"db1 of 2", "automatic, later epoch", "error: newer state", ""},
		{"db1 of 2", "automatic, db1 misses an ack", "error: write the note terms", ""},
	})
}

func TestPilotLeavesAWorkingReplicaAlone(t *testing.T) {
	play(t, func(ctx context.Context, s *site) (any, error) {
		return nil, newPilot(s.Cluster, func(daemon.Event) {}).act(ctx, decide.Rejoin, &decide.View{Self: &s.self.State})
	}, []scenario{{"db2 of 2", "", "error: not needed", ""}})
}

func TestOnlyAFailedRejoinBacksOff(t *testing.T) {
	for a, want := range map[decide.Action]time.Duration{decide.FailOver: time.Second, decide.Rejoin: 4 * time.Second} {
		r := retry{action: a}
		now := time.Now()
		for range 3 {
			r.record(now, session.ErrTooSlow)
		}

		if r.allows(now.Add(want-1), a, 0) || !r.allows(now.Add(want), a, 0) {
			t.Errorf("%s: the third pause is not %s", a, want)
		}
	}
}

func TestRejoinGivesUpBeforeItFillsTheDisk(t *testing.T) {
	var r retry
	attempts := 0
	now := time.Now()
	for ; attempts < 100 && r.allows(now, decide.Rejoin, 6); now = now.Add(2 * time.Hour) {
		attempts++
		r.record(now, rescuedError{session.ErrTooSlow})
		if r.allows(now, decide.Rejoin, 6) {
			t.Fatal("no pause after a failure")
		}
	}

	if attempts != maxRescues || !r.allows(now, decide.Rejoin, 7) {
		t.Errorf("%d attempts, want %d and more with the next primary", attempts, maxRescues)
	}
}
