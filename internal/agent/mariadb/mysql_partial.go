package mariadb

import (
	"context"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/net/gtid"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// dropPartial kills the applier's coordinator. STOP REPLICA would wait a minute for the rest of the
// transaction (MySQL's bug 96400). No whole transaction is cut off, because one on a MyISAM table
// could not be rolled back.
func (mySQL) dropPartial(ctx context.Context, s *server) error {
	if partial, err := s.awaitPartial(ctx); !partial || err != nil {
		return err
	}

	return session.Poll(ctx, session.StatementTimeout, func() (bool, error) {
		r, err := s.ReplicaStatus(ctx)
		if err != nil || r["Slave_SQL_Running"] != "Yes" {
			return true, err
		}

		r, err = s.One(ctx, "SELECT id id FROM information_schema.processlist WHERE user='system user' AND state LIKE ?", "%"+relayLogRead+"%")
		if r == nil {
			return false, err
		}

		return s.Exec(ctx, "KILL ?", r.Uint("id")) != nil, nil // then it has ended, or STOP REPLICA must do
	})
}

// relayLogRead is in the state of a coordinator that waits for events.
const relayLogRead = "has read all relay log"

// paceInterval is the time in which awaitPartial sees how fast an applier is.
const paceInterval = 100 * time.Millisecond

// awaitPartial reports whether the applier of a disconnected replica has done all whole transactions, but not the whole
// relay log. It waits for the applier only if STOP REPLICA could find the coordinator in the partial transaction.
func (s *server) awaitPartial(ctx context.Context) (partial bool, err error) {
	var leftBefore uint64

	err = session.Poll(ctx, session.StatementTimeout, func() (bool, error) {
		r, err := s.ReplicaStatus(ctx)
		if err != nil {
			return true, err
		}

		applying := r["Slave_SQL_Running"] == "Yes"
		connected := r["Slave_IO_Running"] == "Yes"
		appliedAll := r["Exec_Master_Log_Pos"] == r["Read_Master_Log_Pos"]

		switch {
		case !applying, connected, appliedAll:
			return true, nil
		case r["Slave_IO_Running"] != "No":
			return false, s.Exec(ctx, "STOP REPLICA IO_THREAD")
		}

		left, workers, err := s.unapplied(ctx, r["Retrieved_Gtid_Set"])
		partial = left == 0
		if partial || err != nil {
			return true, err
		}

		// The coordinator is up to one transaction for each worker ahead.
		if left <= workers+1 || strings.Contains(r["Slave_SQL_Running_State"], relayLogRead) {
			return false, nil
		}

		const intervalsToStop = 5
		if leftBefore > 0 && left > workers+1+intervalsToStop*(leftBefore-left) {
			return true, nil
		}

		leftBefore = left
		return false, sleep.For(ctx, paceInterval)
	})

	return partial, err
}

// unapplied returns how many of the retrieved transactions s has yet to apply, and how many workers it has for that.
func (s *server) unapplied(ctx context.Context, retrieved string) (transactions, workers uint64, err error) {
	r, err := s.One(ctx, "SELECT GTID_SUBTRACT(?, @@global.gtid_executed) rest, @@replica_parallel_workers workers", retrieved)
	if err != nil {
		return 0, 0, err
	}

	rest, err := gtid.ParseSet(r["rest"])
	return rest.Count(), r.Uint("workers"), err
}
