package machines

import (
	"context"
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// A databaseSite is a director with a writer's pool. db1 is the primary, and db2 stands by.
type databaseSite struct {
	*Part
	pool     *status.VirtualStatus
	database *wire.DatabaseStatus
}

func newDatabaseSite() databaseSite {
	snapshot := &status.Snapshot{Router: "lb1", VirtualServers: []status.VirtualStatus{{Name: "writer", Service: []string{"tcp/192.0.2.101:3306"}}}}
	s := databaseSite{&Part{plan: plan{writers: []string{"writer"}}}, &snapshot.VirtualServers[0], &wire.DatabaseStatus{Primary: "db1"}}
	s.host.Snapshot = func(context.Context) (*status.Snapshot, error) { return snapshot, nil }

	for i, role := range []wire.DatabaseRole{"primary", wire.RoleReplica} {
		a := agentAt(i + 1)
		name := fmt.Sprint("db", i+1)
		up := role == "primary"

		a.receive(time.Now(), wire.Report{Name: name, Database: s.database, Orders: &wire.Offer{Member: a.address}}, nil)
		s.agents = append(s.agents, a)
		s.database.Servers = append(s.database.Servers, wire.DatabaseServer{Member: wire.Member{Name: name, Address: a.address}, Role: role})
		s.pool.Servers = append(s.pool.Servers, status.ServerStatus{
			Address: netip.AddrPortFrom(a.address, 3306), Configured: 1, Alive: up, Standby: !up, Checks: []status.CheckStatus{{HasRun: true, Up: up}},
		})
	}

	return s
}

// replicateApart gives the mariadb block other addresses than the pool has.
func (s databaseSite) replicateApart() {
	for i, a := range s.agents {
		address := netip.AddrFrom4([4]byte{198, 51, 100, byte(i + 1)})
		s.database.Servers[i].Address = address
		a.report.Orders.Member = address
	}
}

func (s databaseSite) disable() { s.pool.Servers[1].Override = &status.Override{Disabled: true} }

func TestUnusedServers(t *testing.T) {
	const disabled = "it is disabled in 192.0.2.101:3306"
	for _, row := range []struct {
		name   string
		change func(databaseSite)
		want   string
	}{
		{"a replica stands by", func(databaseSite) {}, ""},
		{"disabled", databaseSite.disable, disabled},
		{"drained", func(s databaseSite) { s.agents[1].leaving = time.Now() }, "its agent asks to drain it"},
		{"weight 0 in the file", func(s databaseSite) { s.pool.Servers[1].Configured = 0 }, "it has weight 0 in 192.0.2.101:3306"},
		{"weight 0 by hand", func(s databaseSite) { s.pool.Servers[1].Override = &status.Override{Weight: new(int32(0))} }, "it has weight 0 in 192.0.2.101:3306"},
		{"a weight by hand", func(s databaseSite) {
			s.pool.Servers[1].Configured = 0
			s.pool.Servers[1].Override = &status.Override{Weight: new(int32(1))}
		}, ""},
		{"not in the pool", func(s databaseSite) { s.pool.Servers = s.pool.Servers[:1] }, "it is not a real server of 192.0.2.101:3306"},
		{"out of the director's reach", func(s databaseSite) { s.pool.Servers[1].Standby = false }, "it fails a check of 192.0.2.101:3306"},
		{"not checked on a backup director", func(s databaseSite) {
			s.pool.Servers[1].Standby = false
			s.pool.Suspended = true
		}, ""},
		{"disabled for readers only", func(s databaseSite) { s.disable(); s.pool.Name = "reader" }, ""},
		{"the pool of another database", func(s databaseSite) {
			s.pool.Servers = []status.ServerStatus{{Address: netip.MustParseAddrPort("192.0.2.9:3306")}}
		}, ""},
		{"a network for replication", databaseSite.replicateApart, ""},
		{"the same, disabled", func(s databaseSite) { s.replicateApart(); s.disable() }, disabled},
		{"the same, without its agent", func(s databaseSite) { s.replicateApart(); s.agents = s.agents[:1] }, ""},
		{"another machine claims its address", func(s databaseSite) { s.disable(); s.agents[0].report.Orders.Member = s.agents[1].address }, disabled},
	} {
		t.Run(row.name, func(t *testing.T) {
			s := newDatabaseSite()
			row.change(s)
			s.updateUnused(t.Context(), s.agents[0])

			var got string
			for _, u := range s.agents[0].unused {
				got += u.Server + ": " + u.Reason
			}

			if row.want != "" {
				row.want = "db2: " + row.want
			}
			if diff := cmp.Diff(row.want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestNoSwitchoverToAnUnusedServer(t *testing.T) {
	s := newDatabaseSite()
	s.disable()
	q := wire.Request{ID: "one", Order: wire.Order{Switchover: &wire.Switchover{To: "db2"}}}

	_, checked := s.preflight(t.Context(), "db1", q.Order)
	_, given := s.give(t.Context(), "db1", q)
	const want = "lb1 would send no writes to db2: it is disabled in 192.0.2.101:3306; enable it, or choose another server"
	if fmt.Sprint(checked) != want || fmt.Sprint(given) != want {
		t.Errorf("the check: %v\nthe order: %v\nwant: %s", checked, given, want)
	}

	s.accepted = acceptedOrder{"db1", q.ID}
	if err := s.checkTarget(t.Context(), "db1", q); err != nil {
		t.Errorf("the repeat of an order that the agent has not reported yet: %v", err)
	}

	s.accepted = acceptedOrder{"db1", "another"}
	if s.checkTarget(t.Context(), "db1", q) == nil {
		t.Error("an order passed because another one was accepted")
	}

	s.agents[0].report.Orders.Records = []wire.Record{{ID: q.ID}}
	if err := s.checkTarget(t.Context(), "db1", q); err != nil {
		t.Errorf("the repeat of an order that was taken: %v", err)
	}
}
