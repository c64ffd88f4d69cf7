package mariadb

import (
	"context"
	"testing"

	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
)

func TestAlone(t *testing.T) {
	play(t, func(ctx context.Context, s *site) (any, error) { return s.Alone(ctx, false) }, []scenario{
		{"db1 of 2", "", "db1", db1Alone + "-planned, db2 follows db1"},
		{"db1 of 2", "db2 restarts, db1 commits", "db1", db1Alone},
		{"db1 of 2", "automatic, db2 restarts", "db1", db1Alone},
		{"db1 of 2", "db2 dies", "error: add --force", ""},
		{"db2 of 2", "db1 dies", "error: no primary", ""},
		{"db1 of 2", "db2 detaches", "error: db2 no longer replicates from it", ""},
		{"db1 of 2", "db1 refuses SET alone", "error: record whether it is alone", ""},
		{"db1 of 2", "db1 restarts, db1 refuses SET alone", "error: record whether it is alone", ""},
	})
}

func TestAloneByForce(t *testing.T) {
	play(t, func(ctx context.Context, s *site) (any, error) { return s.Alone(ctx, true) }, []scenario{
		{"db1 of 2", "db2 dies, db1 restarts", "db1", db1Alone},
		{"db1 of 2", "automatic, db2 dies", "db1", db1Alone + ", round 1 alone"},
		{"db1 of 2", "automatic, no quorum, db2 dies", "db1", db1Alone},
		{"db1 of 2", "automatic, later epoch, db2 dies", "error: another server was promoted", ""},
	})
}

func TestEndAlone(t *testing.T) {
	play(t, func(ctx context.Context, s *site) (any, error) { return s.EndAlone(ctx) }, []scenario{
		{"db1 of 2", "db2 restarts, db1 plans alone", "db1", db1Protected + ", db2 follows db1 witness"},
		{"db1 of 2", "db2 restarts, db1 plans alone, db2 stops applying", "error: no replica that is up to date", ""},
		{"db1 of 2", "db2 is stranded, db1 plans alone", "error: no replica that is up to date", ""},
		{"db1 of 2", "db1 restarts", "error: no primary", ""},
	})
}

// Its session has ended, and with it the lock.
func TestServerCountsAsDownAfterAFailedWrite(t *testing.T) {
	play(t, func(ctx context.Context, s *site) (any, error) {
		s.probeAll(ctx)
		wantError(s.t, s.self.markAlone(ctx, topology.Alone), "refused")
		return s.servers.silent(), nil
	}, []scenario{{"db1 of 2", "db1 refuses SET alone", "db1", ""}})
}
