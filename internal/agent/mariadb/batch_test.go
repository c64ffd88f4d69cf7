package mariadb

import (
	"context"
	"fmt"
	"testing"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/test/must"
)

func TestPollsTakeFewRoundTrips(t *testing.T) {
	play(t, func(ctx context.Context, s *site) (any, error) {
		db, err := session.OpenPool("unix", s.config.Socket, heartbeatAccount, "")
		must.NoError(t, err)
		defer db.Close()

		var h heart
		var trips []int32
		for range 2 {
			trips = nil
			for _, poll := range []func(context.Context){s.probeAll, s.inspect, s.inspectSelf, func(ctx context.Context) { _ = h.beat(ctx, db, beatEvery) }} {
				s.trips.Store(0)
				poll(ctx)
				trips = append(trips, s.trips.Load())
			}
		}

		return trips, nil
	}, []scenario{
		{"db2 of 3", "db2 may not beat", "[3 4 2 1]", ""},
		{"db2 of 3", "db2 refuses @@rpl_semi_sync_master_enabled OR", "[3 4 2 2]", ""}, // the heart asks for the version again
	})
}

func TestBatchAnswersOnlyWhatIsAsked(t *testing.T) {
	const version, lock, free, count = "SELECT @@version", "SELECT GET_LOCK", "SELECT IS_FREE_LOCK", "SELECT COUNT(*) n"
	play(t, func(ctx context.Context, s *site) (got any, _ error) {
		s.probeAll(ctx)
		var last []sqlconn.Query
		for _, poll := range [][]string{{version, free, count}, {version, free, count}, {version, lock, count}, {version, lock, count, free}} {
			s.trips.Store(0)
			var columns []string
			s.self.Batch(ctx, &last, func(ctx context.Context) {
				for _, text := range poll {
					r, err := s.self.One(ctx, text)
					columns = append(columns, r["free"]+r["locked"]+r["n"]+when(sqlconn.IsError(err, sqlconn.CodeLockWait), "refused"))
				}
			})

			got = fmt.Sprint(when(got != nil, fmt.Sprint(got, " ")), s.trips.Load(), columns[1:])
		}

		return got, nil
	}, []scenario{
		{"db1 of 2", "db1 is being restored", "3 [0 0] 1 [0 0] 3 [1 0] 2 [1 0 0]", ""},
		{"db1 of 2", "db1 refuses IS_FREE_LOCK", "3 [refused 0] 2 [refused 0] 3 [1 0] 2 [1 0 refused]", ""},
	})
}

func TestStatusSharesThePilotsSession(t *testing.T) {
	play(t, func(_ context.Context, s *site) (any, error) {
		session := s.machines.Director()
		s.borrowQuorum(session)
		first := s.quorum
		s.borrowQuorum(session)
		s.borrowQuorum(nil)
		return s.quorum == first && first.session == session, session.Err()
	}, []scenario{{"db1 of 2", "automatic", "true", ""}})
}
