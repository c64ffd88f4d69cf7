package mariadb

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/clustertest"
	"github.com/drover-lvs/drover/internal/cluster/store"
)

func TestThreeMachinesMustVote(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		machines := clustertest.New(t)
		l := healthy(2)
		q := new(Cluster).quorumOver(machines.Director())

		seat := func(voters int, endpoints ...string) {
			machines.Change(func(r *cluster.Roster) {
				r.Endpoints = endpoints
				for i := range r.Machines {
					r.Machines[i].Voter = i < voters
				}
			})
		}

		for _, step := range []struct {
			name   string
			change func()
			tooFew bool
		}{
			{"two machines beside another etcd", func() { machines.Add("db1", cluster.Server); seat(0, "192.0.2.9:2379") }, true},
			{"three beside it", func() { machines.Add("db2", cluster.Server) }, false},
			{"three with one voter", func() { seat(1) }, true},
			{"three voters", func() { seat(3) }, false},
		} {
			step.change()
			if got := q.view(&Config{}, l, l[0], store.State{}).TooFewMachines; got != step.tooFew {
				t.Errorf("%s: too few is %t", step.name, got)
			}
		}
	})
}

func TestStatusNamesServerWithoutTheRole(t *testing.T) {
	machines := clustertest.New(t)
	l := withoutSessions(ready(2, 0).Servers)
	machines.AddAt("db1", l[0].Address, cluster.Server)
	machines.AddAt("db2", l[1].Address, cluster.Database)
	machines.Add("web", cluster.Server)

	v := new(Cluster).quorumOver(machines.Director()).view(&Config{}, l, l[0], store.State{})
	v.TooFewMachines = false
	if why, _ := v.Readiness(); why != "db1 lacks the role database" {
		t.Errorf("got %q", why)
	}
}

// TestFailoversInStore: all these keys exist, because etcd has started their leases anew.
func TestFailoversInStore(t *testing.T) {
	const period, now = 30 * time.Minute, 2 * time.Hour

	q := new(Cluster).quorumOver(clustertest.New(t).Director())
	l := healthy(2)
	for _, s := range l {
		s.Record.Heartbeat = now
	}

	for _, row := range []struct {
		name  string
		value []byte
		want  int
	}{
		{"within the period", storedFailover{"db1", now - period + time.Second}.encode(), 1},
		{"a whole period ago", storedFailover{"db1", now - period}.encode(), 0},
		{"the heartbeat has gone back", storedFailover{"db1", now + period}.encode(), 1},
		{"the heartbeat was not known", storedFailover{primary: "db1"}.encode(), 1},
		{"by 0.4.0", []byte("db1"), 1},
	} {
		keys := store.State{Values: []store.Value{{Key: q.Prefix() + recentKey + "7", Data: row.value}}}
		if got := q.recentFailovers(l, keys, period); got != row.want {
			t.Errorf("%s: %d failovers, want %d", row.name, got, row.want)
		}
	}
}
