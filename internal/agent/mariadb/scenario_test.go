package mariadb

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/cluster/arbiter"
	"github.com/drover-lvs/drover/internal/cluster/clustertest"
	"github.com/drover-lvs/drover/test/must"
)

// A scenario runs a command on a site of mocks.
type scenario struct {
	layout  string // see newSite
	story   string // what happens first, in steps between commas; see site.inject
	want    string // the whole result, or "error: " and a part of the error
	changes string // the new state of each server that has changed, and of the cluster's motion
}

func play(t *testing.T, command func(context.Context, *site) (any, error), scenarios []scenario) {
	config := isolate(t)
	for _, c := range scenarios {
		t.Run(c.layout+": "+c.story, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()

				s := newSite(t, config, c.layout)
				s.injectAll(c.story)
				before := s.states()
				value, err := command(ctx, s)
				must.NoError(t, ctx.Err())

				got := fmt.Sprint(value)
				part, fails := strings.CutPrefix(c.want, "error: ")
				if fails && strings.Contains(fmt.Sprint(err), part) {
					got = c.want
				} else if err != nil {
					got = "error: " + err.Error()
				}

				changes := slices.DeleteFunc(s.states(), func(state string) bool { return slices.Contains(before, state) })
				if diff := cmp.Diff([]string{c.want, c.changes}, []string{got, strings.Join(changes, ", ")}); diff != "" {
					t.Errorf("(-want +got):\n%s", diff)
				}
			})
		})
	}
}

func (s *site) injectAll(story string) {
	s.mu.Lock()
	defer s.mu.Unlock()

	for step := range strings.SplitSeq(story, ", ") {
		if step != "" {
			s.inject(step)
		}
	}
}

func (s *site) states() (all []string) {
	s.mu.Lock()
	s.advance()

	for _, m := range s.mocks {
		all = append(all, m.String())
	}
	s.mu.Unlock()

	if s.machines != nil {
		q := s.quorumOver(s.machines.Director())
		m := q.Tally(q.list(s.t.Context())).Motion
		all = append(all, strings.TrimSpace(fmt.Sprint(when(m.Epoch > 6, "new epoch "), "round ", m.Round, " ", m.Outcome)))
	}

	return all
}

// automate turns failover auto on, in a cluster with one arbiter. db1 has announced its first term.
func (s *site) automate() {
	s.machines = clustertest.New(s.t)
	session := s.machines.Director()
	folder := s.t.TempDir()
	var voter sync.WaitGroup
	s.t.Cleanup(voter.Wait)

	voter.Go(func() { arbiter.Run(s.t.Context(), session, folder, slog.New(slog.DiscardHandler)) })
	s.config.AutoFailover = true
	s.quorum = s.quorumOver(session)

	for _, m := range s.mocks {
		m.note(topology.TermsNote, topology.EncodeNote(topology.Terms{Round: 1, Arbiters: []string{session.Self().ID}}))
	}

	s.propose(5, 1, arbiter.Open)
}

func (s *site) propose(epoch, round uint64, outcome arbiter.Outcome) {
	must.NoError(s.t, s.quorum.Announce(s.t.Context(), arbiter.Motion{Term: arbiter.Term{Epoch: epoch, Round: round}, Outcome: outcome}))
}

// States that many scenarios end in.
const (
	db1Protected = "db1 primary writable semi-sync"
	db1Alone     = "db1 primary writable alone"
	db2Protected = "db2 primary writable semi-sync"
	db2Alone     = "db2 primary writable alone"
	db2Leads     = db2Protected + ", db3 follows db2 witness"
	db3Leads     = "db2 follows db3 witness, db3 primary writable semi-sync"
	swapped      = "db1 follows db2 witness, " + db2Protected
)

func moved(m Move, err error) (any, error) {
	text := "no move"
	if m.Changed {
		text = m.From + " to " + m.To
	}
	return text + listed("replicas", m.Replicas) + listed("left", m.Left) + listed("risks", m.Risks) + when(m.Warning != "", ", "+m.Warning), err
}

func listed(name string, list []string) string {
	return when(len(list) > 0, ", "+name+" "+strings.Join(list, " "))
}
