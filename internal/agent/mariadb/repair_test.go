package mariadb

import (
	"context"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

// runRepairs runs one round of the agent, and returns the event or the message of its repair.
func runRepairs(ctx context.Context, s *site) (any, error) {
	s.probeAll(ctx)
	s.inspect(ctx)
	s.inspectSelf(ctx)
	done, err := s.runRepair(ctx)
	return done.state + when(done.state == "", done.message), err
}

func TestChoresOfAPrimary(t *testing.T) {
	play(t, runRepairs, []scenario{
		{"db1 of 2", "", "", ""},
		{"db1 of 2", "db1 restarts", "OPENED", db1Protected},
		{"db1 of 2", "db1 restarts, db2 dies", "", ""},
		{"db1 of 2", "db1 restarts, db2 is locked", "", ""},
		{"db1 of 2", "db1 restarts, db2 detaches at GET_LOCK", "", "db2 detached"},
		{"db1 of 2", "db1 stops waiting", "PROTECTED", db1Protected},
		{"db1 of 2", "db1 goes alone", "PROTECTED", db1Protected},
		{"db1 of 2", "db1 goes alone, db2 restarts", "", ""},
		{"db1 of 2", "db1 plans alone", "", ""},
		{"db1 of 2", "db1 plans alone, db2 stops applying", "ALONE", db1Alone},
		{"db1 of 2", "automatic, manual again", "records that failover is manual", ""},
		{"db1 of 2", "db1 has an event", "records its replicas and events", ""},
		{"db1 of 2", "db1 has an event, db2 dies", "", ""},
		{"db1 of 2", "db1 has an event, db1 refuses INTO drover.notes", "", ""},
	})
}

func TestChoresOfAReplica(t *testing.T) {
	const witness = "db2 follows db1 witness"
	play(t, runRepairs, []scenario{
		{"db2 of 2", "", "", ""},
		{"db2 of 2", "db2 is writable", "CLOSED", witness},
		{"db2 of 2", "db2 has an event", "PARKED", ""},
		{"db2 of 2", "db2 has an event, db1 dies", "", ""},
		{"db2 of 2", "db2 restarts", "JOINED", witness},
		{"db2 of 3", "db2 restarts, db2 stalls, db1 commits", "", ""},
		{"db2 of 2", "db2 breaks", "UNPROVEN", "db2 follows db1 sql-stopped"},
		{"db2 of 2", "db2 runs DELETE", "UNPROVEN", "db2 follows db1"},
		{"db2 of 3", "db2 runs FLUSH, db1 commits", "REPAIRED", witness},
		{"db2 of 3", "db3 lags, db1 commits, db2 runs FLUSH", "UNPROVEN", "db2 follows db1"}, // db3 may need its logs
		{"db2 of 2", "db1 resets its log", "has missed transactions of its primary", "db2 follows db1 stranded"},
		{"db2 of 2", "db1 misses an ack", "FREED", db1Protected},
		{"db2 of 2", "db1 misses an ack, db1 hangs, db1 gets the ack after 100ms", "", db1Protected},
		{"db2 of 2", "db1 misses an ack, db2 refuses slave_enabled=0", "error: db2: switch semi-sync", ""},
		{"db2 of 2", "db1 misses an ack, db1 refuses master_enabled=0", "error: db1: free its commits", "db2 follows db1"},
		{"db3 of 3", "db1 dies, db2 takes over", "MOVED", "db3 follows db2"},
		{"db3 of 3", "db2 stalls, db1 commits, db1 dies, db2 takes over", "", ""},
	})
}

func TestFailoverLearnsOfAStranger(t *testing.T) {
	play(t, func(ctx context.Context, s *site) (any, error) {
		_, err := runRepairs(ctx, s)
		must.NoError(s.t, err)
		s.injectAll("db1 dies")
		return s.Failover(ctx, Operator{})
	}, []scenario{
		{"db1 of 2", "db1 has a stranger", "error: the replica repl@192.0.2.9 may have acknowledged", "db1 down"},
		{"db1 of 2", "db1 has a stranger, db1 has no notes", "error: the replica repl@192.0.2.9 may have acknowledged", "db1 down"},
	})
}

func TestFailedRepairIsNotRepeated(t *testing.T) {
	play(t, func(ctx context.Context, s *site) (any, error) {
		_, err := runRepairs(ctx, s)
		wantError(s.t, err, "reset the binary log")
		return runRepairs(ctx, s)
	}, []scenario{{"db2 of 2", "db2 runs FLUSH, db2 refuses RESET MASTER", "UNPROVEN", "db2 follows db1"}})
}
