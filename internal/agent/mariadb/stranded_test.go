package mariadb

import (
	"context"
	"fmt"
	"net/netip"
	"testing"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/net/gtid"
	"github.com/drover-lvs/drover/test/must"
)

// busyPair is a dialect whose primary commits between any two readings, and whose replica never lags.
type busyPair struct {
	dialect
	commits *uint64
	facts   topology.Facts
}

func (b busyPair) readFacts(context.Context, *session.Session) (topology.Facts, error) {
	*b.commits++
	f := b.facts
	f.Applied = gtid.List{{Server: 1, Seq: *b.commits}}
	return f, nil
}

// The servers are read one after the other, so a replica of a busy primary can seem to be ahead of it.
func TestReplicaOfBusyPrimarySucceedsIt(t *testing.T) {
	var commits uint64
	address := netip.MustParseAddr("192.0.2.11")
	state := topology.Record{Epoch: 1, ServerID: 1}

	member := func(m Member, f topology.Facts) *server {
		s := &server{State: topology.State{Member: m}, Session: &session.Session{}, dialect: busyPair{commits: &commits, facts: f}}
		must.NoError(t, s.refresh(t.Context()))
		return s
	}

	primary := member(Member{Name: "db1", Address: address}, topology.Facts{ID: 1, Writable: true, Record: state})
	replica := member(Member{Name: "db2"}, topology.Facts{ID: 2, Record: state, Source: topology.Source{Host: address.String(), IO: "Yes", Applying: true}})
	if !replica.aheadOf(primary) {
		t.Fatal("the replica does not seem to be ahead")
	}

	l := servers{primary, replica}
	must.NoError(t, l.strandAhead(t.Context(), primary))
	if next, err := l.successor(primary, ""); next != replica {
		t.Errorf("the replica can't take over: %v", err)
	}
}

func TestReplicaThatWasReadLaterIsNotMismatched(t *testing.T) {
	play(t, func(ctx context.Context, s *site) (any, error) {
		s.probeAll(ctx)
		s.injectAll("db1 commits")
		s.probe(ctx, s.self)
		s.inspect(ctx)
		return s.seen.mismatched, nil
	}, []scenario{{"db2 of 2", "", "false", ""}})
}

func TestMySQLReplicaAheadOfItsPrimary(t *testing.T) {
	l := healthyMySQL(t)
	l[0].Writable = true
	must.NoError(t, setPosition(&l[1].Facts, set(t, "A:1-101,B:1-11,C:1"), ""))
	if got, want := fmt.Sprint(l[1].aheadOf(l[0]), l[1].foreign(l[0])), fmt.Sprint(true, set(t, "C:1")); got != want {
		t.Errorf("ahead and foreign: got %s, want %s", got, want)
	}
}
