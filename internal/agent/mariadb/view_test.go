package mariadb

import (
	"testing"
	"testing/synctest"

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
