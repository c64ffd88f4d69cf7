package decide

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology/topologytest"
	"github.com/drover-lvs/drover/internal/net/gtid"
)

func TestBestCandidate(t *testing.T) {
	for _, c := range []struct {
		name    string
		servers int
		change  func(topology.Servers)
		want    Candidate
	}{
		{"a pair", 2, func(l topology.Servers) { topologytest.Kill(l[0]) }, Candidate{"db2", nil}},
		{"the relay log counts", 3, func(l topology.Servers) {
			topologytest.Kill(l[0])
			topologytest.SetPosition(&l[2].Facts, 7)
			l[2].Source.Received = gtid.List{{Domain: 0, Server: 1, Seq: 101}}
		}, Candidate{"db3", nil}},
		{"the restarted primary is the farthest", 2, func(l topology.Servers) { topologytest.SetPosition(&l[0].Facts, 101); l[1].Witness = false }, Candidate{"db1", nil}},
		{"the primary was restored from a backup", 2, func(l topology.Servers) { topologytest.SetPosition(&l[0].Facts, 50) }, Candidate{"db2", nil}},
		{"the restarted primary has a majority", 3, func(l topology.Servers) { topologytest.Kill(l[2]) }, Candidate{"db1", nil}},
		{"root wrote on a replica", 3, func(l topology.Servers) {
			topologytest.Kill(l[0])
			l[1].Applied = gtid.List{{Domain: 0, Server: 2, Seq: 101}}
		}, Candidate{"db3", nil}},
		{
			"a replica is down too", 3, func(l topology.Servers) { topologytest.Kill(l[0]); topologytest.Kill(l[2]) },
			Candidate{"db2", []string{"db3 may have commits that no other server has (no answer)"}},
		},
		{
			"the other replica has restarted", 3, func(l topology.Servers) { topologytest.Kill(l[0]); l[2].Witness = false },
			Candidate{"db2", []string{"db3 has restarted or left semi-sync, and may lack commits after 0-1-100"}},
		},
		{
			"the primary was alone", 2, func(l topology.Servers) { topologytest.Kill(l[0]); l[1].Record.Alone = topology.Alone },
			Candidate{"db2", []string{"db1 was committing alone, without waiting for a replica"}},
		},
		{
			"a server that acknowledged is no longer listed", 2,
			func(l topology.Servers) {
				topologytest.Kill(l[0])
				l[1].Record.Ackers.Servers = []string{"192.0.2.1", "192.0.2.2", "192.0.2.3"}
			},
			Candidate{"db2", []string{"192.0.2.3 is not in drover.conf, and may have acknowledged commits"}},
		},
		{
			"a stranger acknowledged", 3,
			func(l topology.Servers) {
				topologytest.Kill(l[0])
				topologytest.SetPosition(&l[2].Facts, 101)
				l[2].Record.Ackers.Strangers = []string{"repl@192.0.2.9"}
			},
			Candidate{"db3", []string{"the replica repl@192.0.2.9 may have acknowledged commits"}},
		},
		{
			"a stranger does not matter if the primary answers", 2,
			func(l topology.Servers) { l[0].Record.Ackers.Strangers = []string{"repl@192.0.2.9"} },
			Candidate{"db1", nil},
		},
		{
			"a replica has stopped applying", 3,
			func(l topology.Servers) {
				topologytest.Kill(l[0])
				l[2].Witness = false
				l[2].Source.SQLError = "Duplicate entry"
			},
			Candidate{"db2", []string{"db3 has stopped applying, and may have lost commits that it acknowledged"}},
		},
		{
			"the only replica has rows of its own", 2,
			func(l topology.Servers) {
				topologytest.Kill(l[0])
				l[1].Applied = gtid.List{{Domain: 0, Server: 2, Seq: 101}}
				l[1].Source.Received = gtid.List{{Domain: 0, Server: 1, Seq: 834}}
			},
			Candidate{"db2", []string{"db2 has transactions of its own, up to 0-2-101", "db2 can't apply 734 transactions that it has received"}},
		},
		{
			"a replica has stood still since RESET MASTER", 3,
			func(l topology.Servers) {
				topologytest.Kill(l[0])
				topologytest.SetPosition(&l[2].Facts, 20)
				l[2].Record.Heartbeat = time.Minute
			},
			Candidate{"db2", []string{"db2 has older data than db3, although its position is higher"}},
		},
		{
			"an old primary by itself", 2, func(l topology.Servers) { topologytest.Kill(l[1]) },
			Candidate{"db1", []string{"db2 may have commits that no other server has (no answer)"}},
		},
		{
			"a replica has turned to a server that is down", 3, func(l topology.Servers) { topologytest.Kill(l[1]); l[2].Source.Host = "192.0.2.2" },
			Candidate{"db1", []string{"db2 may have commits that no other server has (no answer)"}},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := topologytest.Healthy(c.servers)
			c.change(l)
			if diff := cmp.Diff(c.want, Candidates(l)[0]); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestMayReopen(t *testing.T) {
	for want, change := range map[string]func(topology.Servers){
		"<nil>": func(l topology.Servers) { topologytest.SetPosition(&l[1].Facts, 90) },
		"db3 can't be reached and may have replaced it":     func(l topology.Servers) { topologytest.Kill(l[2]) },
		"db2 no longer replicates from it":                  func(l topology.Servers) { l[1].Source.Host = "" },
		"db2 has transactions that it lacks, up to 0-1-100": func(l topology.Servers) { topologytest.SetPosition(&l[0].Facts, 90) },
	} {
		l := topologytest.Healthy(3)
		change(l)
		if got := fmt.Sprint(MayReopen(l, l[0])); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// db1 is dead. The heartbeat shows whose record a failover trusts.
func TestFinalRecord(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func(db2, db3 *topology.State)
		want   time.Duration
	}{
		{"db2 has applied more", func(a, _ *topology.State) { topologytest.SetPosition(&a.Facts, 101) }, 2},
		{"db3 has applied more", func(_, b *topology.State) { topologytest.SetPosition(&b.Facts, 101) }, 3},
		{"db2 is ahead but broken", func(a, _ *topology.State) {
			topologytest.SetPosition(&a.Facts, 101)
			a.Source.SQLError = "Duplicate entry"
		}, 3},
		{"db3 is ahead but broken", func(_, b *topology.State) {
			topologytest.SetPosition(&b.Facts, 101)
			b.Source.SQLError = "Duplicate entry"
		}, 2},
		{"db3 is a former primary", func(_, b *topology.State) {
			topologytest.SetPosition(&b.Facts, 101)
			b.Record.Epoch = 4
			b.Record.ServerID = 3
		}, 2},
		{"a relay log has more", func(a, _ *topology.State) { a.Source.Received = gtid.List{{Server: 1, Seq: 101}} }, 0},
	} {
		l := topologytest.Healthy(3)
		got := time.Duration(0)
		topologytest.Kill(l[0])
		l[1].Record.Heartbeat = 2
		l[2].Record.Heartbeat = 3
		c.change(l[1], l[2])
		if r := FinalRecord(l); r != nil {
			got = r.Heartbeat
		}
		if got != c.want {
			t.Errorf("%s: got db%d, want db%d", c.name, got, c.want)
		}
	}
}

func TestNeedsVote(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func(topology.Servers)
		want   bool
	}{
		{"the primary is read-only", func(topology.Servers) {}, false},
		{"it is writable", func(l topology.Servers) { l[0].Writable = true }, true},
		{"it has more", func(l topology.Servers) { topologytest.SetPosition(&l[0].Facts, 101) }, true},
		{"a replica follows a silent server", func(l topology.Servers) { topologytest.Kill(l[2]); l[1].Source.Host = "192.0.2.3" }, true},
	} {
		v := ready(3, 1)
		restarts(v)
		c.change(v.Servers)
		if NeedsVote(v.Servers, v.Self, &v.Self.Record) != c.want {
			t.Errorf("%s: got %t", c.name, !c.want)
		}
	}
}
