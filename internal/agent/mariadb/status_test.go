package mariadb

import (
	"context"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/agent/mariadb/topology/topologytest"
	"github.com/drover-lvs/drover/internal/cluster/store"
)

func TestStatus(t *testing.T) {
	play(t, func(ctx context.Context, s *site) (any, error) {
		status := s.Status(ctx)
		words := []string{string(status.Writes)}
		for _, p := range status.Problems {
			words = append(words, p.Server+" "+p.Kind)
		}

		for _, line := range status.Servers {
			if line.Behind != nil && *line.Behind > 0 {
				words = append(words, line.Name+" behind")
			}
		}

		if status.Failover != nil {
			words = append(words, status.Failover.Reason)
		}

		return strings.Join(words, ", "), nil
	}, []scenario{
		{"db2 of 3", "", "protected", ""},
		{"db2 of 2", "db2 lags", "protected, db2 behind", ""},
		{"db2 of 2", "db1 hangs", "protected, db1 NO_HEARTBEAT", ""},
		{"db2 of 2", "db2 is unsafe", "protected, db2 UNSAFE", ""},
		{"db2 of 2", "db1 has a stranger", "unproven, db1 STRANGER", ""},
		{"db2 of 2", "db1 goes alone", "alone, db1 ALONE", ""},
		{"db2 of 2", "db2 stalls", "waiting, db1 WAITING, db2 STALLED, db2 behind", ""},
		{"db1 of 3", "db1 has another secret", "unknown, db1 REFUSED", ""},
		{"db2 of 2", "automatic, db1 is full", "unknown, db1 REFUSED, db1 refuses the login", ""},
		{"db2 of 3", "db1 dies, db3 is full", "unknown, db3 REFUSED, db1 DOWN", ""},
		{"db1 of 2", "db2 locks the account", "unproven, db2 REFUSED", ""},
		{"db1 of 3", "db2 locks the account", "protected, db2 REFUSED", ""},
		{"db1 of 2", "db2 is full, db1 goes alone", "alone, db2 REFUSED, db1 ALONE", ""},
		{"db1 of 2", "db2 is full, db2 stops receiving", "waiting, db1 WAITING, db2 REFUSED", ""},
		{"db2 of 2", "db1 dies", "stopped, db1 NO_PRIMARY, db1 DOWN", ""},
		{"db2 of 2", "automatic, paused, db1 dies", "stopped, db1 NO_PRIMARY, db1 DOWN, " + "the cluster is paused", ""},
		{"db1 of 2", "automatic, no quorum, db2 dies", "waiting, db1 WAITING, db2 DOWN, " + store.ErrUnavailable.Error(), ""},
	})
}

func TestStatusNamesTheFailedAction(t *testing.T) {
	v := ready(2, 1)
	s := Status{Failover: new(AutoFailover)}
	topologytest.Kill(v.Servers[0])
	v.LeaseHolder = ""
	explain(v, &s, "can't replace the primary")
	if s.Failover.Reason != "can't replace the primary" {
		t.Errorf("got the reason %q", s.Failover.Reason)
	}
}
