package mariadb

import (
	"context"
	"testing"
	"time"
)

func switchover(to string) func(context.Context, *site) (any, error) {
	return func(ctx context.Context, s *site) (any, error) { return moved(s.Switchover(ctx, to, time.Second)) }
}

func TestSwitchover(t *testing.T) {
	const done, unfit = "db1 to db2, replicas db1", "error: db2 is not a working replica"
	play(t, switchover("db2"), []scenario{
		{"db1 of 2", "db1 is busy", done, swapped},
		{"db3 of 3", "", done + " db3", swapped + ", db3 follows db2 witness"},
		{"db1 of 3", "db3 dies", done + ", left db3", swapped},
		{"db1 of 2", "db2 lags, db1 commits, db2 catches up after 500ms", done, swapped},
		{"db1 of 2", "db1 restarts, db2 detaches", done, swapped},
		{"db2 of 2", "db1 dies, db2 takes over", "no move", ""},

		{"db2 of 2", "db1 dies", "error: the primary db1 does not answer", ""},
		{"db1 of 4", "db3 dies, db4 dies", "error: more than half", ""},
		{"db1 of 2", "db2 stops applying", unfit, ""},
		{"db1 of 2", "db2 runs DELETE", unfit, ""},
		{"db1 of 2", "db2 filters", unfit, ""},
		{"db1 of 2", "db2 is writable", unfit, ""},
		{"db1 of 2", "db2 detaches", unfit, ""},
		{"db1 of 2", "db1 resets its log", unfit, "db2 follows db1 stranded"},
	})

	play(t, switchover(""), []scenario{
		{"db1 of 3", "db2 lags, db1 commits, db2 catches up at CHANGE MASTER", "db1 to db3, replicas db1 db2", "db1 follows db3 witness, " + db3Leads},
		{"db1 of 2", "db2 dies", "error: db1 has no working replica", ""},
	})
}

func TestSwitchoverThatFails(t *testing.T) {
	const stays, claim = "error: db1 stays the primary", "REPLACE INTO drover.state"
	play(t, switchover("db2"), []scenario{
		{"db1 of 2", "db2 lags, db1 commits", "error: transaction behind after 1s; db1 stays", ""},
		{"db1 of 2", "db1 refuses read_only=1", "error: LOCK TABLES is in the way", ""},
		{"db1 of 2", "db2 lags, db1 beats at read_only=1", "error: db2 did not apply the last transactions", ""},
		{"db1 of 2", "db1 refuses CHANGE MASTER", "error: no server can replicate from db2", ""},
		{"db1 of 3", "db2 refuses " + claim, stays, ""},
		{"db1 of 2", "db2 restarts, db1 goes alone, db2 refuses " + claim, stays, ""},
		{"db1 of 3", "db3 runs DELETE, db2 refuses " + claim, stays, "db3 detached"},
		{"db1 of 3", "db3 is writable, db2 refuses " + claim, stays, "db3 detached writable"},
		// db1 may be cut off as a witness, so db2 must not commit alone.
		{"db1 of 2", "db1 dies at CHANGE MASTER", "error: failover --to db2 --accept-loss", "db1 down, db2 detached"},
		// db2 may have recorded itself, so db1 must stay read-only.
		{"db1 of 2", "db2 dies at " + claim, "error: run the command again", "db1 follows db2 witness, db2 down"},
		{"db1 of 2", "db1 restarts, db2 refuses " + claim, "error: run the command again", "db1 follows db2 witness, db2 detached"},
	})
}
