package mariadb

import (
	"context"
	"testing"
	"time"
)

func failover(o Operator) func(context.Context, *site) (any, error) {
	return func(ctx context.Context, s *site) (any, error) { return moved(s.Failover(ctx, o)) }
}

func TestFailover(t *testing.T) {
	const pair, toDB2, toDB3 = "db1 to db2, left db1", "db1 to db2, replicas db3, left db1", "db1 to db3, replicas db2, left db1"
	play(t, failover(Operator{}), []scenario{
		{"db2 of 3", "", "no move", ""},
		{"db2 of 2", "db1 dies", pair, db2Alone},
		{"db2 of 3", "db1 hangs", toDB2, db2Leads},
		{"db2 of 2", "db1 is busy, db1 is silent", pair, db2Alone},
		{"db2 of 2", "db1 restarts", "db1 to db1, replicas db2", db1Protected},
		{"db2 of 3", "db2 stops receiving, db1 commits, db1 dies", toDB3, db3Leads},
		{"db2 of 2", "db2 lags, db1 commits, db1 dies, db2 catches up after 1s", pair, db2Alone},
		{"db2 of 2", "db2 stops applying, db1 commits, db1 dies", pair, db2Alone},
		{"db2 of 2", "db2 stops applying, db1 commits, db2 stops receiving, db1 dies", pair, db2Alone},
		{"db2 of 2", "db2 runs FLUSH, db1 commits, db1 dies", pair, db2Alone},
		{"db2 of 3", "db3 runs DELETE, db1 dies", pair + " db3", db2Alone + ", db3 detached"},
		{"db2 of 3", "db3 is writable, db1 dies", pair + " db3", db2Alone + ", db3 detached writable"},
		{"db2 of 3", "db1 dies, db3 refuses CHANGE MASTER", pair + " db3", db2Alone + ", db3 follows db1 io-stopped sql-stopped"},
		{"db2 of 2", "automatic, db1 dies", pair, db2Alone + ", new epoch round 1 alone"},
		{"db2 of 2", "automatic, manual again, db1 dies", pair, db2Alone + ", round 1 replace"},
		{"db2 of 3", "automatic, db1 dies", toDB2, db2Leads + ", new epoch round 2"},
		{"db2 of 2", "automatic, no quorum, db1 restarts", "db1 to db1, replicas db2", db1Protected},
	})
}

func TestFailoverRefuses(t *testing.T) {
	play(t, failover(Operator{}), []scenario{
		{"db2 of 2", "db1 dies, db2 dies", "error: no server that is set up answers", ""},
		{"db2 of 2", "db1 dies, db2 is writable", "error: no replica can take over", ""},
		{"db2 of 3", "db1 dies, db3 is locked", "error: db3: another drover mariadb command", ""},
		{"db2 of 2", "db1 dies, db2 takes over at GET_LOCK", "error: has just made db2 the primary", db2Alone},
		{"db2 of 3", "db1 dies, db3 dies", "error: db3 may have commits", ""},
		{"db2 of 3", "db1 dies, db3 refuses STOP SLAVE", "error: db3 may have commits", ""},
		{"db2 of 4", "db4 runs DELETE, db4 stops applying, db1 dies, db3 refuses STOP SLAVE", "error: db3 may have", "db4 follows db1 witness io-stopped sql-stopped"},
		{"db2 of 2", "db1 dies, db2 restarts", "error: db2 has restarted", ""},
		{"db2 of 2", "db2 runs DELETE, db2 runs FLUSH, db1 dies", "error: db2 has transactions of its own", ""},
		{"db2 of 2", "db2 breaks, db1 commits, db1 dies", "error: db2 has stopped applying", ""},
		{"db2 of 2", "db2 lags, db1 goes alone, db1 dies, db2 catches up after 1s", "error: db1 was committing alone", ""},
		{"db2 of 2", "db1 resets its log, db1 hangs", "error: db2 has missed transactions", "db2 follows db1 stranded"},
		{"db2 of 2", "automatic, voted alone, db1 dies", "error: db1 may have committed alone", ""},
		{"db2 of 2", "automatic, no quorum, db1 dies", "error: db1 may have committed alone", ""},
	})

	play(t, failover(Operator{To: "db3"}), []scenario{
		{"db2 of 3", "db3 stalls, db1 commits, db1 dies", "error: db3 lacks 1 transaction that db2 has", ""},
		{"db2 of 3", "db1 dies, db3 is writable", `error: "db3" is not a server that can take over`, ""},
	})
}

func TestFailoverThatAcceptsLoss(t *testing.T) {
	play(t, failover(Operator{To: "db2", AcceptLoss: true}), []scenario{
		{
			"db2 of 3", "db2 stalls, db1 commits, db1 dies",
			"db1 to db2, left db1 db3, risks db2 lacks 1 transaction that db3 has, up to 0-1-101", db2Alone + " behind, db3 detached",
		},
		{
			"db2 of 3", "db1 dies, db3 restarts",
			"db1 to db2, replicas db3, left db1, risks db3 has restarted or left semi-sync, and may lack commits after 0-1-100", db2Leads,
		},
	})
}

func TestFailoverFinishesAPromotion(t *testing.T) {
	const story = "db1 dies, db2 takes over, db3 follows db2, db2 protects"
	play(t, failover(Operator{}), []scenario{
		{"db2 of 4", story, "no move, replicas db4", "db4 follows db2 witness"},
		{"db2 of 4", story + ", db4 runs DELETE", "no move", ""},
		{"db2 of 4", story + ", db4 is writable", "no move", ""},
		{"db2 of 3", "db1 dies, db2 takes over", "no move", ""},
	})
}

func TestOnlyWitnessesShortenTheWaitForThePrimary(t *testing.T) {
	play(t, func(ctx context.Context, s *site) (any, error) {
		begin := time.Now()
		s.probeForFailover(ctx)
		return time.Since(begin), nil
	}, []scenario{
		{"db2 of 3", "db1 is silent", "300ms", ""},
		{"db2 of 3", "db1 is silent, db3 restarts", "3s", ""},
	})
}

func TestFailoverAvoidsAnUnusedServer(t *testing.T) {
	const warned = ", the director would send no writes to db2: it is disabled; enable it"
	play(t, failover(Operator{}), []scenario{
		{"db2 of 3", "db2 is unused, db1 dies, db2 refuses RESET SLAVE ALL", "db1 to db3, replicas db2, left db1", db3Leads},
		{"db2 of 3", "db2 is unused, db3 stops receiving, db1 commits, db1 dies", "db1 to db3, replicas db2, left db1", db3Leads},
		{"db2 of 3", "db2 is unused, db3 stops receiving, db3 lags, db1 commits, db1 dies", "db1 to db2, replicas db3, left db1" + warned, db2Leads + " behind"},
		{"db2 of 2", "db2 is unused, db1 dies", "db1 to db2, left db1" + warned, db2Alone},
	})

	play(t, failover(Operator{To: "db2"}), []scenario{
		{"db2 of 3", "db2 is unused, db1 dies", "db1 to db2, replicas db3, left db1" + warned, db2Leads},
	})
	play(t, steer(5*time.Second), []scenario{
		{"db2 of 2", "automatic, db1 dies, db2 refuses REPLACE INTO drover.notes", "[FAILOVER UNCOUNTED] lease db2 counted", db2Alone + ", new epoch round 1 alone"},
		{"db2 of 2", "automatic, db2 is unused, db1 dies", "[FAILOVER UNUSED] lease db2 counted", db2Alone + ", new epoch round 1 alone"},
	})
}
