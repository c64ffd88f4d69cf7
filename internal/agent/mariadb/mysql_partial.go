package mariadb

import (
	"context"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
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

// awaitPartial reports whether the applier of a disconnected replica has done all whole
// transactions, but not the whole relay log. It waits only for those that the workers already have,
// as STOP REPLICA would.
func (s *server) awaitPartial(ctx context.Context) (partial bool, err error) {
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

		whole, err := s.One(ctx, "SELECT GTID_SUBSET(?, @@global.gtid_executed) applied", r["Retrieved_Gtid_Set"])
		partial = whole["applied"] == "1"
		return partial || !strings.Contains(r["Slave_SQL_Running_State"], relayLogRead), err
	})

	return partial, err
}
