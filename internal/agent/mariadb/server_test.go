package mariadb

import (
	"context"
	"testing"

	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology/topologytest"
	"github.com/drover-lvs/drover/internal/net/gtid"
)

// A primary that was restored from a backup uses sequence numbers a second time.
func TestOwnAfterRestore(t *testing.T) {
	l := healthy(2)
	topologytest.SetPosition(&l[0].Facts, 500)
	l[0].Record.Epoch = 6
	l[0].Record.Fork = gtid.List{{Domain: 0, Server: 1, Seq: 50}}
	l[1].Source.Host = ""
	if got := l[1].extraGTIDs(l[1].sharedHistory(l[0])).String(); got != "0-1-100" {
		t.Errorf("own transactions: %q", got)
	}
}

// A replica's history can name a primary of long ago, which a cloned primary has never heard of.
func TestOwnLeavesOutForgottenPrimaries(t *testing.T) {
	s := healthy(2)[1]
	s.History = set(t, "0-9-10,0-2-50,0-1-100")
	if got := s.extraGTIDs(s.Applied).String(); got != "0-2-50" {
		t.Errorf("own transactions: %q", got)
	}
}

// healthy returns db1 as the primary and its witnesses, all at transaction 100.
func healthy(n int) servers { return withoutSessions(topologytest.Healthy(n)) }

func withoutSessions(states topology.Servers) (l servers) {
	for _, state := range states {
		l = append(l, &server{State: *state})
	}
	return l
}

func (s *server) die() { s.markDown(context.DeadlineExceeded) }
