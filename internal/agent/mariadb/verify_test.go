package mariadb

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/compare"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/text/glob"
)

// hasTable gives a mock an empty table with the given definition.
func hasTable(definition string) func(*mock) {
	return func(m *mock) {
		m.answers["filled"] = result("db", "shop", "name", "carts")
		m.answers["<>'drover'"] = result("name", "shop.carts")
		m.answers["SHOW CREATE TABLE"] = result("Create Table", definition)
	}
}

var cartsDiffer = []compare.Finding{{Object: compare.Object{Kind: "table", Database: "shop", Name: "carts"}, Text: "is missing"}}

// markDiffering stores on all servers that m differs.
func markDiffering(confirmed bool) func(*mock) {
	return func(m *mock) {
		v := verified{Differing: map[string]difference{m.Name: {m.ID, "db1", confirmed, cartsDiffer, 1}}}
		maps.Copy(v.Differing, verifiedIn(&m.Record).Differing)
		for _, each := range m.site.mocks {
			each.note(topology.VerifiedNote, topology.EncodeNote(v))
		}
	}
}

// marks lists the servers that differ by the primary's note, with a question mark unless that is confirmed.
func (s *site) marks(ctx context.Context) string {
	s.probeAll(ctx)
	v := s.servers.verified()
	var words []string
	for _, name := range slices.Sorted(maps.Keys(v.Differing)) {
		words = append(words, name+when(!v.Differing[name].Confirmed, "?"))
	}

	return fmt.Sprint(words, when(v.Failures > 0, " "+v.Failure))
}

func verify(tables ...glob.Pattern) func(context.Context, *site) (any, error) {
	return func(ctx context.Context, s *site) (any, error) {
		c, err := s.Verify(ctx, VerifyOptions{Tables: tables, Wait: time.Second})
		return when(c.Equal(), "equal ") + when(len(c.Skipped) > 0, fmt.Sprint(c.Skipped)) + s.marks(ctx), err
	}
}

const allHaveCarts = "db1 has carts, db2 has carts, db3 has carts"

func TestVerify(t *testing.T) {
	play(t, verify(), []scenario{
		{"db2 of 3", allHaveCarts + ", db1 is busy", "equal []", ""},
		{"db2 of 3", allHaveCarts + ", db3 has other carts", "[db3]", ""},
		{"db2 of 3", "db1 has carts", "[db2? db3?]", ""},
		{"db2 of 3", "db1 has carts, db2 differs", "[db2? db3?]", ""},
		{"db2 of 3", "db1 has carts, skip carts", "error: verify_skip leaves no table", ""},
		{"db2 of 3", "skip carts", "equal map[*.carts:false][]", ""},
		{"db2 of 3", "db2 differs, db1 may differ", "equal []", ""},
		{"db2 of 3", "db2 has carts, db3 dies", "[db2?] db3: connection refused", ""},
		{"db2 of 3", "db2 has carts, db2 differs, db3 dies", "[db2] db3: connection refused", ""},
		{"db2 of 3", "db2 has carts, db2 differs, db1 differs, db3 dies", "[db2?] db3: connection refused", ""},
		{"db2 of 3", "db3 differs, db3 stops applying", "[db3] db3: it does not replicate from db1", ""},
		{"db2 of 3", "db3 may differ, db3 follows db2", "[db3?] db3: it does not replicate from db1", ""},
		{"db2 of 2", "db1 differs, db2 lags, db1 beats", "[db1] db2: it is too far behind", ""},
		{"db2 of 2", "db2 lags, db1 beats, db2 catches up after 900ms", "equal []", ""},
		{"db2 of 3", "db2 has carts, db3 differs, db3 refuses SHOW CREATE", "[db2? db3?] db3: table shop.carts was not compared: Error 1205: refused", ""},
		{"db2 of 2", "db2 stops receiving", "error: no replica acknowledges", ""},
		{"db2 of 2", "db1 dies", "error: found no primary", ""},
		{"db2 of 2", "db1 restarts at mysql.proc", "error: the primary has moved", "db1 primary"},
	})

	play(t, verify("shop.c*"), []scenario{
		{"db2 of 3", allHaveCarts + ", db3 has other carts", "[db3]", ""},
		{"db2 of 3", allHaveCarts + ", db3 differs, db1 may differ", "equal [db1? db3]", ""},
		{"db2 of 3", allHaveCarts + ", skip carts", "error: db1 has no table", ""},
	})
}

func TestDifferingReplicaIsNotPromoted(t *testing.T) {
	const ahead, toEqual, toOther = "db2 differs, db3 stalls, db1 commits, db1 dies, db3 catches up", "db1 to db3, replicas db2, left db1", "db1 to db2, replicas db3, left db1"
	play(t, failover(Operator{}), []scenario{
		{"db2 of 3", "db2 differs, db1 dies", toEqual, db3Leads},
		{"db2 of 3", ahead, toEqual, db3Leads},
		{"db2 of 3", "db2 may differ, db3 may differ, db1 dies", toOther, db2Leads},
		{"db2 of 3", "db2 differs, db3 may differ, db1 dies", toOther, db2Leads},
		{"db2 of 3", "db2 differs, db1 differs, db1 dies", toOther, db2Leads},
		{"db2 of 3", "db2 differs, db3 filters, db1 dies", toOther, db2Leads},
	})

	play(t, failover(Operator{To: "db3"}), []scenario{{"db2 of 3", ahead, toEqual, db3Leads}})
	play(t, failover(Operator{To: "db2"}), []scenario{{"db2 of 3", ahead, "error: choose db3", ""}})
	play(t, failover(Operator{To: "db2", AcceptLoss: true}), []scenario{{"db2 of 3", ahead, toOther, db2Leads}})

	play(t, func(ctx context.Context, s *site) (any, error) {
		s.probeAll(ctx)
		best, err := s.servers.successor(s.self, "")
		_, refusal := s.servers.successor(s.self, "db2")
		return best.Name + when(refusal != nil, " only"), err
	}, []scenario{
		{"db1 of 3", "db2 differs", "db3 only", ""},
		{"db1 of 3", "db2 differs, db3 breaks", "db2", ""},
		{"db1 of 3", "db2 may differ", "db2", ""},
	})
}

func TestCloneClearsDifference(t *testing.T) {
	play(t, func(ctx context.Context, s *site) (any, error) {
		_, err := s.Rejoin(ctx, s.self.Name == "db2")
		return s.marks(ctx), err
	}, []scenario{
		{"db2 of 3", "db2 may differ, db3 may differ", "[db3]", "db2 follows db1 witness cloned"},
		{"db3 of 3", "db3 differs", "[db3]", ""},
	})
}

// The agent runs for 45 seconds. The result has its events, and the kinds of its last problems.
func TestJobs(t *testing.T) {
	play(t, func(ctx context.Context, s *site) (any, error) {
		events := make(chan string, 100)
		j := jobs{started: time.Now(), emit: func(e daemon.Event) { events <- e.State }}
		running, stop := context.WithCancel(ctx)
		for range 15 {
			s.probeAll(ctx)
			j.startDue(running, s.Cluster)
			time.Sleep(3 * time.Second)
		}

		stop()
		j.running.Wait()

		var all []string
		for len(events) > 0 {
			all = append(all, <-events)
		}

		for _, p := range s.verifyProblems() {
			all = append(all, p.Server, p.Kind)
		}

		return strings.Join(all, " "), nil
	}, []scenario{
		{"db1 of 2", "db1 has carts", "", ""},
		{"db1 of 2", "scheduled", "VERIFIED VERIFIED", ""},
		{"db2 of 2", "scheduled", "", ""},
		{"db1 of 2", "scheduled, db2 breaks", "", ""},
		{"db1 of 2", "scheduled, db1 has carts", "db2 DIFFERS", ""},
		{"db1 of 3", "scheduled, db3 dies", "FAILED FAILED db1 UNVERIFIED", ""},
		{"db1 of 3", "scheduled, db3 dies after 30s", "VERIFIED FAILED", "db3 down"},
		{"db1 of 3", allHaveCarts + ", db1 has MEMORY tables, db3 dies, db2 has other carts after 4s", "", ""},
		{"db1 of 3", allHaveCarts + ", db1 has MEMORY tables, db3 dies, db3 has other carts, db3 restarts after 4s", "db3 DIFFERS", "db3 follows db1"},
		{"db2 of 3", "db2 was killed while loading", "UNDONE", "db2 follows db1 witness cloned"},
	})
}

func TestRetryIsSooner(t *testing.T) {
	for failures, want := range []bool{false, true, false} {
		if v := (verified{At: time.Now().Add(-2 * time.Hour), Failures: failures}); v.due(24*time.Hour) != want {
			t.Errorf("after %d failures: due is %t", failures, !want)
		}
	}
}

func TestUncheckedMemoryTableIsNoted(t *testing.T) {
	lost := compare.Finding{Object: compare.Object{Kind: "table", Name: "m"}, Text: "may be empty"}
	const noted = "db2: table m may be empty"

	var v verified
	for _, step := range []struct {
		replica ComparedReplica
		want    string
	}{
		{ComparedReplica{Error: "it lags"}, ""},
		{ComparedReplica{Name: "db2", Unchecked: []compare.Finding{lost}}, noted},
		{ComparedReplica{Error: "it is down"}, noted},
		{ComparedReplica{}, ""},
	} {
		v.noteMemory(&Comparison{Replicas: []ComparedReplica{step.replica}})
		if v.Memory != step.want {
			t.Errorf("after %+v: got %q, want %q", step.replica, v.Memory, step.want)
		}
	}
}

func TestVerifyNotesUncomparedMemoryTables(t *testing.T) {
	afterRestart := func(ctx context.Context, s *site) (any, error) {
		_, err := s.Verify(ctx, VerifyOptions{Wait: time.Second, memory: []string{"shop.carts"}})
		s.probeAll(ctx)
		return "gap: " + s.servers.verified().Memory, err
	}

	play(t, afterRestart, []scenario{
		{"db2 of 3", allHaveCarts + ", db3 refuses SHOW CREATE", "gap: db3: table shop.carts was not compared: Error 1205: refused", ""},
	})
}
