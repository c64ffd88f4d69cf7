package mariadb

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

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
		return fmt.Sprint(events, when(v.holder != "", " lease "+v.holder), when(v.recent > 0, " counted"), when(*p.failure.Load() != "", " failing")), nil
	}
}

func TestPilotOfAPrimary(t *testing.T) {
	play(t, steer(5*time.Second), []scenario{
		{"db1 of 2", "automatic", "[] lease db1", ""},
		{"db1 of 2", "automatic, later round", "[] lease db1", "round 8"},
		{"db1 of 2", "automatic, later epoch", "[] lease db1", ""},
		{"db1 of 2", "automatic, db1 goes alone", "[] lease db1", "round 1 alone"},
		{"db1 of 2", "automatic, db2 dies", "[ALONE] lease db1", db1Alone + ", round 1 alone"},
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
	play(t, steer(2500*time.Millisecond), []scenario{
		{"db2 of 2", "automatic, db1 is silent", "[FAILOVER] lease db2 counted", db2Alone + ", new epoch round 1 alone"},
	})
}

// The pilot's view is old when it acts.
func TestTermBeginsOnlyIfStillDue(t *testing.T) {
	play(t, func(ctx context.Context, s *site) (any, error) {
		s.survey(ctx)
		return nil, s.beginTerm(ctx, s.self)
	}, []scenario{
		{"db1 of 2", "automatic, db1 goes alone", "error: not needed", ""},
		{"db1 of 2", "automatic, later epoch", "error: newer state", ""},
		{"db1 of 2", "automatic, db1 misses an ack", "error: write the note terms", ""},
	})
}

func TestPilotLeavesAWorkingReplicaAlone(t *testing.T) {
	play(t, func(ctx context.Context, s *site) (any, error) {
		return nil, newPilot(s.Cluster, func(daemon.Event) {}).act(ctx, doRejoin, &view{self: s.self})
	}, []scenario{{"db2 of 2", "", "error: not needed", ""}})
}

func TestOnlyAFailedRejoinBacksOff(t *testing.T) {
	for a, want := range map[action]time.Duration{doFailover: time.Second, doRejoin: 4 * time.Second} {
		r, now := retry{action: a}, time.Now()
		for range 3 {
			r.note(now, session.ErrTooSlow)
		}
		if r.allows(now.Add(want-1), a, 0) || !r.allows(now.Add(want), a, 0) {
			t.Errorf("%s: the third pause is not %s", a, want)
		}
	}
}

func TestReturningPrimaryGetsItsWholeTime(t *testing.T) {
	var w stopwatch
	var got []time.Duration
	for i, change := range []func(*view){func(*view) {}, restarts, restarts, primaryDies, restarts} {
		v := ready(2, 1)
		change(v)
		w.update(time.Unix(0, int64(i)), v.servers)
		got = append(got, w.closed)
	}
	if diff := cmp.Diff([]time.Duration{0, 1, 2, 0, 1}, got); diff != "" {
		t.Errorf("read-only for (-want +got):\n%s", diff)
	}
}
