package mariadb

import (
	"context"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
)

func TestNextAckers(t *testing.T) {
	pair := []string{"192.0.2.1", "192.0.2.2"}
	three := []string{"192.0.2.1", "192.0.2.2", "192.0.2.3"}
	db2 := reader{user: replicaAccount, host: "192.0.2.2"}
	db3 := reader{user: replicaAccount, host: "192.0.2.3"}

	other := reader{user: "repl", host: "192.0.2.9"}
	dump := reader{user: "root", host: "localhost"}
	clean := topology.Ackers{Servers: pair}
	marked := topology.Ackers{Servers: pair, Strangers: []string{"repl@192.0.2.9"}}
	for _, c := range []struct {
		name     string
		last     topology.Ackers
		audience audience
		silent   bool // db2 does not answer
		want     topology.Ackers
	}{
		{"only the listed replica", topology.Ackers{}, audience{pair, []reader{db2}, 1}, false, clean},
		{"mariadb-binlog and an asynchronous replica", clean, audience{pair, []reader{db2, dump, other}, 1}, false, clean},
		{"the same while the replica is silent", clean, audience{pair, []reader{db2, other}, 1}, true, clean},
		{"the replica has connected twice", clean, audience{pair, []reader{db2, db2, other}, 2}, false, clean},
		{"a stranger beside both connections", clean, audience{pair, []reader{db2, db2, other}, 3}, false, marked},
		{"a stranger", clean, audience{pair, []reader{db2, other}, 2}, false, marked},
		{"a stranger in place of the replica", clean, audience{pair, []reader{other}, 1}, true, marked},
		{"the stranger has left", marked, audience{pair, []reader{db2}, 1}, false, marked},
		{"the stranger has turned semi-sync off", marked, audience{pair, []reader{db2, other}, 1}, false, clean},
		{"either could be the one", marked, audience{pair, []reader{db2, other}, 1}, true, marked},
		{"a removed server is connected", topology.Ackers{}, audience{three, []reader{db2, db3}, 2}, false, topology.Ackers{Servers: three}},
		{"a removed server is away", topology.Ackers{Servers: three}, audience{three, []reader{db2}, 1}, false, topology.Ackers{Servers: three}},
		{"a removed server has lost its account", topology.Ackers{Servers: three}, audience{pair, []reader{db2}, 1}, false, clean},
		{"its connection has outlived the account", clean, audience{pair, []reader{db2, db3}, 2}, false, topology.Ackers{Servers: pair, Strangers: []string{"drover_replica@192.0.2.3"}}},
		{"an account that was never seen in use", topology.Ackers{}, audience{three, []reader{db2}, 1}, false, clean},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := healthy(2)
			l[1].Acking = true
			l[1].Source.IO = "Yes"
			if c.silent {
				l[1].die()
			}
			if diff := cmp.Diff(topology.EncodeNote(c.want), topology.EncodeNote(l.nextAckers(c.last, c.audience))); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestOwnReplicaIsKnownByItsName(t *testing.T) {
	a := audience{accounts: []string{"127.0.0.1"}}
	if got := a.address(t.Context(), reader{user: replicaAccount, host: "localhost:40000"}); got != "127.0.0.1" {
		t.Errorf("got %s, want 127.0.0.1", got)
	}
}

// db2 acknowledges under the site's old account. That is expected only until init has turned semi-sync on.
func TestMemberWithAnotherAccount(t *testing.T) {
	play(t, func(ctx context.Context, s *site) (any, error) {
		s.mocks[0].strangers = result("user", "repl", "host", "127.0.1.1:40000")
		s.probeAll(ctx)
		a, err := s.observeAckers(ctx, s.self)
		return a.Strangers, err
	}, []scenario{
		{"db1 of 2", "db2 detaches, db1 goes alone", "[]", ""},
		{"db1 of 2", "db2 detaches", "[repl@127.0.1.1]", ""},
	})
}

func TestOutsidersAreProblems(t *testing.T) {
	l := healthy(2)
	got := l.ackerProblems(l[0], topology.Ackers{Servers: []string{"192.0.2.3"}, Strangers: []string{"repl@192.0.2.9"}})
	if len(got) != 2 || got[0].Kind != "UNLISTED" || got[1].Kind != "STRANGER" {
		t.Errorf("got %v, want UNLISTED and STRANGER", got)
	}
}
