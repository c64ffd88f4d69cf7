package mariadb

import (
	"context"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/cluster/store"
)

// failedOver sets a mock's note of n automatic failovers, which etcd does not show.
func failedOver(n int) func(*mock) {
	return func(m *mock) {
		var past []topology.PastFailover
		for range n {
			past = append(past, topology.PastFailover{At: time.Now().UnixMilli()})
		}
		m.note(topology.FailoversNote, topology.EncodeNote(past))
	}
}

func TestFailoverLimitNeedsNoEtcd(t *testing.T) {
	const promoted = db2Alone + ", new epoch round 1 alone"

	// count runs a command, and returns the count that an empty etcd leaves.
	count := func(command func(context.Context, *site) (any, error)) func(context.Context, *site) (any, error) {
		return func(ctx context.Context, s *site) (any, error) {
			_, err := command(ctx, s)
			s.probeAll(ctx)
			return s.quorum.view(&s.config, s.servers, s.self, store.State{}).RecentFailovers, err
		}
	}

	play(t, count(steer(5*time.Second)), []scenario{
		{"db2 of 2", "automatic, db1 dies, db2 counts 2", "3", promoted},
		{"db2 of 2", "automatic, db1 dies, db2 counts 3", "3", ""},
		{"db2 of 2", "automatic, db1 dies, db2 counts 3 at GET_LOCK", "3", "round 1 replace"},
		{"db2 of 2", "automatic, db1 counts 3, db1 restarts", "3", db1Protected + ", new epoch round 2"},
	})

	play(t, count(func(ctx context.Context, s *site) (any, error) { return s.Failover(ctx, Operator{}) }), []scenario{
		{"db2 of 2", "automatic, db1 dies, db2 counts 3", "3", promoted},
	})
}
