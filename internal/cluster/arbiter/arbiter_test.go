package arbiter

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/clustertest"
	"github.com/drover-lvs/drover/internal/cluster/store"
)

// A site has three arbiters, two database servers, and a web server that controls the store.
type site struct {
	*testing.T
	arbiters         []*cluster.Session
	ids              []string
	stop             []func()
	primary, replica *Group
	web              *cluster.Session
}

func newSite(t *testing.T) *site {
	c := clustertest.New(t)
	s := &site{T: t, stop: make([]func(), 3)}
	for i, role := range []cluster.Role{cluster.Director, cluster.Director, cluster.Witness} {
		a := c.Add(fmt.Sprint("arbiter", i), role)
		s.arbiters = append(s.arbiters, a)
		s.ids = append(s.ids, a.Self().ID)
	}

	s.primary = NewGroup(c.Add("db1", cluster.Server), "secret")
	s.replica = NewGroup(c.Add("db2", cluster.Server), "secret")
	s.web = c.Add("web", cluster.Server)
	synctest.Wait()

	for i := range s.arbiters {
		s.start(i)
	}

	return s
}

func (s *site) start(i int) {
	ctx, cancel := context.WithCancel(s.Context())
	s.stop[i] = func() {
		cancel()
		synctest.Wait()
	}
	go Run(ctx, s.arbiters[i], s.arbiters[i].Folder(), slog.New(slog.DiscardHandler))
}

func (s *site) ask(g *Group, m Motion) error {
	ctx, cancel := context.WithTimeout(s.Context(), time.Second)
	defer cancel()
	return g.RequestVotes(ctx, m, s.ids)
}

func (s *site) want(err, want error) {
	s.Helper()
	if !errors.Is(err, want) {
		s.Fatalf("got %v, want %v", err, want)
	}
}

func (s *site) snapshot() store.State {
	synctest.Wait()
	state, err := s.web.Store().List(s.Context(), root)
	s.want(err, nil)
	return state
}

// rollBack puts the values of an earlier snapshot into the store.
func (s *site) rollBack(to store.State) {
	t := store.Txn{Put: map[string][]byte{}}
	for _, v := range to.Values {
		t.Put[v.Key] = v.Data
	}
	_, err := s.web.Store().Commit(s.Context(), t)
	s.want(err, nil)
}

var first = Term{Epoch: 7, Round: 1}

func TestATermHasOneOutcome(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t)
		s.want(s.ask(s.replica, Motion{first, Replace}), ErrNotOpen)
		s.want(s.primary.Announce(t.Context(), Motion{Term: first}), nil)
		open := s.snapshot()
		s.stop[2]()
		s.want(s.ask(s.primary, Motion{first, Alone}), nil)
		s.want(s.ask(s.replica, Motion{first, Replace}), ErrAlone)

		// The store hides the vote, and the arbiters have only their disks.
		s.stop[0]()
		s.stop[1]()
		s.rollBack(open)
		s.want(s.ask(s.replica, Motion{first, Replace}), ErrNoVotes)
		for i := range s.arbiters {
			s.start(i)
		}
		s.want(s.ask(s.replica, Motion{first, Replace}), ErrOutdated)

		second := Term{Epoch: 7, Round: 2}
		s.want(s.primary.Announce(t.Context(), Motion{Term: second}), nil)
		s.want(s.ask(s.replica, Motion{first, Replace}), ErrOutdated)
		s.want(s.ask(s.replica, Motion{second, Replace}), nil)
		s.want(s.ask(s.primary, Motion{second, Alone}), ErrReplaced)
	})
}

func TestAWebServerCanForgeNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t)
		forger := NewGroup(s.web, "guess")
		forger.prefix = s.primary.prefix
		s.want(forger.Announce(t.Context(), Motion{Term: Term{Epoch: 1 << 60}}), nil)
		synctest.Wait()
		s.want(s.primary.Announce(t.Context(), Motion{Term: first}), nil)
		s.want(s.ask(s.primary, Motion{first, Alone}), nil)

		forged := Motion{first, Replace}
		var state store.State
		for _, v := range s.snapshot().Values {
			state.Values = append(state.Values, store.Value{Key: v.Key, Data: s.web.Sign(v.Key, encode(forged))})
		}
		if tally := s.replica.Tally(state); len(tally.Votes) > 0 || tally.Motion != (Motion{}) {
			t.Errorf("forged values count: %+v", tally)
		}

		for i := range maxGroups + 1 {
			s.want(NewGroup(s.web, fmt.Sprint(i)).Announce(t.Context(), Motion{Term: first}), nil)
			synctest.Wait()
		}
		cast, err := readVotes(filepath.Join(s.arbiters[0].Folder(), votesFile))
		if err != nil || len(cast.Groups) != maxGroups+1 {
			t.Errorf("%d groups on disk (%v), want %d", len(cast.Groups), err, maxGroups+1)
		}
	})
}

// The store shows each arbiter any motions in any order, and each side any votes that were ever cast.
func TestNoOrderOfMotionsCarriesBothOutcomes(t *testing.T) {
	carried := 0
	for seed := range uint64(2000) {
		random := rand.New(rand.NewPCG(seed, 0))
		ids := []string{"a", "b", "c", "d", "e"}[:1+random.IntN(5)]
		last := map[string]Motion{}
		ever := map[Motion]map[string]Motion{}
		for range 20 {
			id := ids[random.IntN(len(ids))]
			m := last[id].nextVote(Motion{Term{1 + random.Uint64N(2), random.Uint64N(2)}, []Outcome{Open, Alone, Replace}[random.IntN(3)]})
			if ever[m] == nil {
				ever[m] = map[string]Motion{}
			}

			last[id] = m
			ever[m][id] = m
		}

		for m, votes := range ever {
			other := (Motion{m.Term, Replace})
			if m.Outcome == Alone && (Tally{Votes: votes}).Carried(m, ids) {
				carried++
				if (Tally{Votes: ever[other]}).Carried(other, ids) {
					t.Fatalf("seed %d: %v has both outcomes", seed, m.Term)
				}
			}
		}
	}

	if carried < 100 {
		t.Errorf("only %d motions were carried", carried)
	}
}

func TestStoredVotes(t *testing.T) {
	cast, err := readVotes("testdata/votes-1.json")
	if got := cast.Groups["mariadb/00/"]; err != nil || got != (vote{Motion{first, Alone}, "m-1"}) {
		t.Errorf("got %+v, %v", got, err)
	}

	damaged := filepath.Join(t.TempDir(), votesFile)
	if err := os.WriteFile(damaged, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := readVotes(damaged); err == nil {
		t.Error("an empty file counts as no votes")
	}
}
