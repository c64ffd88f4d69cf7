package mariadb

import (
	"context"
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/net/gtid"
)

// healthy returns db1 as the primary and its witnesses, all at transaction 100.
func healthy(n int) (l servers) {
	for i := 1; i <= n; i++ {
		s := &server{Member: Member{Name: fmt.Sprint("db", i), Address: netip.AddrFrom4([4]byte{192, 0, 2, byte(i)})}}
		s.id, s.record = uint32(i), record{epoch: 5, name: "db1", serverID: 1}
		if s.at(100); i > 1 {
			s.witness, s.source.host = true, "192.0.2.1"
		}
		l = append(l, s)
	}
	return l
}

func (s *server) at(seq uint64) {
	g := gtid.List{{Domain: 0, Server: 1, Seq: seq}}
	s.history, s.applied, s.slavePos = g, g, g
}

func (s *server) die() { s.drop(context.DeadlineExceeded) }

func TestBestCandidate(t *testing.T) {
	for _, c := range []struct {
		name    string
		servers int
		change  func(servers)
		want    Candidate
	}{
		{"a pair", 2, func(l servers) { l[0].die() }, Candidate{"db2", nil}},
		{"the relay log counts", 3, func(l servers) {
			l[0].die()
			l[2].at(7)
			l[2].source.received = gtid.List{{Domain: 0, Server: 1, Seq: 101}}
		}, Candidate{"db3", nil}},
		{"the restarted primary is the farthest", 2, func(l servers) { l[0].at(101); l[1].witness = false }, Candidate{"db1", nil}},
		{"the primary was restored from a backup", 2, func(l servers) { l[0].at(50) }, Candidate{"db2", nil}},
		{"the restarted primary has a majority", 3, func(l servers) { l[2].die() }, Candidate{"db1", nil}},
		{"root wrote on a replica", 3, func(l servers) { l[0].die(); l[1].applied = gtid.List{{Domain: 0, Server: 2, Seq: 101}} }, Candidate{"db3", nil}},
		{
			"a replica is down too", 3, func(l servers) { l[0].die(); l[2].die() },
			Candidate{"db2", []string{"db3 may have commits that no other server has (no answer)"}},
		},
		{
			"the other replica has restarted", 3, func(l servers) { l[0].die(); l[2].witness = false },
			Candidate{"db2", []string{"db3 has restarted or left semi-sync, and may lack commits after 0-1-100"}},
		},
		{
			"the primary was alone", 2, func(l servers) { l[0].die(); l[1].record.alone = alone },
			Candidate{"db2", []string{"db1 was committing alone, without waiting for a replica"}},
		},
		{
			"a server that acknowledged is no longer listed", 2,
			func(l servers) {
				l[0].die()
				l[1].record.ackers.Servers = []string{"192.0.2.1", "192.0.2.2", "192.0.2.3"}
			},
			Candidate{"db2", []string{"192.0.2.3 is not in drover.conf, and may have acknowledged commits"}},
		},
		{
			"a stranger acknowledged", 3,
			func(l servers) { l[0].die(); l[2].at(101); l[2].record.ackers.Strangers = []string{"repl@192.0.2.9"} },
			Candidate{"db3", []string{"the replica repl@192.0.2.9 may have acknowledged commits"}},
		},
		{
			"a stranger does not matter if the primary answers", 2,
			func(l servers) { l[0].record.ackers.Strangers = []string{"repl@192.0.2.9"} },
			Candidate{"db1", nil},
		},
		{
			"a replica has stopped applying", 3,
			func(l servers) { l[0].die(); l[2].witness, l[2].source.sqlError = false, "Duplicate entry" },
			Candidate{"db2", []string{"db3 has stopped applying, and may have lost commits that it acknowledged"}},
		},
		{
			"the only replica has rows of its own", 2,
			func(l servers) {
				l[0].die()
				l[1].applied, l[1].source.received = gtid.List{{Domain: 0, Server: 2, Seq: 101}}, gtid.List{{Domain: 0, Server: 1, Seq: 834}}
			},
			Candidate{"db2", []string{"db2 has transactions of its own, up to 0-2-101", "db2 can't apply 734 transactions that it has received"}},
		},
		{
			"a replica has stood still since RESET MASTER", 3,
			func(l servers) { l[0].die(); l[2].at(20); l[2].record.heartbeat = time.Minute },
			Candidate{"db2", []string{"db2 has older data than db3, although its position is higher"}},
		},
		{
			"an old primary by itself", 2, func(l servers) { l[1].die() },
			Candidate{"db1", []string{"db2 may have commits that no other server has (no answer)"}},
		},
		{
			"a replica has turned to a server that is down", 3, func(l servers) { l[1].die(); l[2].source.host = "192.0.2.2" },
			Candidate{"db1", []string{"db2 may have commits that no other server has (no answer)"}},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := healthy(c.servers)
			c.change(l)
			if diff := cmp.Diff(c.want, l.candidates()[0]); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestMayReopen(t *testing.T) {
	for want, change := range map[string]func(servers){
		"<nil>": func(l servers) { l[1].at(90) },
		"db3 can't be reached and may have replaced it":     func(l servers) { l[2].die() },
		"db2 no longer replicates from it":                  func(l servers) { l[1].source.host = "" },
		"db2 has transactions that it lacks, up to 0-1-100": func(l servers) { l[0].at(90) },
	} {
		l := healthy(3)
		change(l)
		if got := fmt.Sprint(l.mayReopen(l[0])); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// A primary that was restored from a backup uses sequence numbers a second time.
func TestOwnAfterRestore(t *testing.T) {
	l := healthy(2)
	l[0].at(500)
	l[0].record.epoch, l[0].record.fork, l[1].source.host = 6, gtid.List{{Domain: 0, Server: 1, Seq: 50}}, ""
	if got := l[1].own(l[1].shared(l[0])).String(); got != "0-1-100" {
		t.Errorf("own transactions: %q", got)
	}
}

// db1 is dead. The heartbeat shows whose record a failover trusts.
func TestFinalRecord(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func(db2, db3 *server)
		want   time.Duration
	}{
		{"db2 has applied more", func(a, _ *server) { a.at(101) }, 2},
		{"db3 has applied more", func(_, b *server) { b.at(101) }, 3},
		{"db2 is ahead but broken", func(a, _ *server) { a.at(101); a.source.sqlError = "Duplicate entry" }, 3},
		{"db3 is ahead but broken", func(_, b *server) { b.at(101); b.source.sqlError = "Duplicate entry" }, 2},
		{"db3 is a former primary", func(_, b *server) { b.at(101); b.record.epoch, b.record.serverID = 4, 3 }, 2},
		{"a relay log has more", func(a, _ *server) { a.source.received = gtid.List{{Server: 1, Seq: 101}} }, 0},
	} {
		l, got := healthy(3), time.Duration(0)
		l[0].die()
		l[1].record.heartbeat, l[2].record.heartbeat = 2, 3
		c.change(l[1], l[2])
		if r := l.finalRecord(); r != nil {
			got = r.heartbeat
		}
		if got != c.want {
			t.Errorf("%s: got db%d, want db%d", c.name, got, c.want)
		}
	}
}

func TestNeedsVote(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func(servers)
		want   bool
	}{
		{"the primary is read-only", func(servers) {}, false},
		{"it is writable", func(l servers) { l[0].writable = true }, true},
		{"it has more", func(l servers) { l[0].at(101) }, true},
		{"a replica follows a silent server", func(l servers) { l[2].die(); l[1].source.host = "192.0.2.3" }, true},
	} {
		v := ready(3, 1)
		restarts(v)
		if c.change(v.servers); v.servers.needsVote(v.self, &v.self.record) != c.want {
			t.Errorf("%s: got %t", c.name, !c.want)
		}
	}
}

// A replica's history can name a primary of long ago, which a cloned primary has never heard of.
func TestOwnLeavesOutForgottenPrimaries(t *testing.T) {
	s := healthy(2)[1]
	s.history = set(t, "0-9-10,0-2-50,0-1-100")
	if got := s.own(s.applied).String(); got != "0-2-50" {
		t.Errorf("own transactions: %q", got)
	}
}
