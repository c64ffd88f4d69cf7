package succession

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/cluster"
)

func TestSuccession(t *testing.T) {
	const limit = "the origin has moved by itself within the last 10 minutes"
	for name, story := range map[string]func(*site){
		"the origin dies and returns": func(s *site) {
			s.a.stop()
			s.want(10, "b>b; c>b")
			s.a.start()
			s.want(20, "a>b; b>b; c>b")
		},
		"its agent restarts": func(s *site) {
			s.a.stop()
			s.wait(2)
			s.equal("holders", []string{"a"}, s.holders())
			s.equal("a and b are active", []bool{false, true}, []bool{s.a.keeper.Active(), s.b.keeper.Active()})
			s.a.start()
			s.want(20, "a>a; b>a; c>a")
		},
		"it is cut off": func(s *site) {
			s.cut("ab", "ac")
			s.Cut(s.a.session, true)
			s.want(10, "a>a; b>b; c>b")
		},
		"only its lease is gone": func(s *site) {
			s.Cut(s.a.session, true)
			s.want(20, "a>a; b>a; c>a")
			s.cut("ab")
			s.want(10, "a>a; b>a c still hears a; c>a")
			s.cut("bc")
			s.want(5, "a>a; b>a only 1 of 2 receivers can be asked; c>a")
		},
		"it outlives its connections": func(s *site) {
			s.cut("ab", "ac")
			s.want(40, "a>a; b>a; c>a")
			s.a.stop()
			s.wait(10)
			if s.b.Claim().Origin != "a" || !strings.HasPrefix(s.b.keeper.Reason(), "a may have run for 4") {
				s.t.Errorf("b follows %s: %s", s.b.Claim().Origin, s.b.keeper.Reason())
			}
		},
		"the first receiver has missed more": func(s *site) {
			s.cut("ab")
			s.wait(10)
			s.a.stop()
			s.want(10, "b>c; c>c")
		},
		"no copy is complete": func(s *site) {
			s.change(func() {
				s.b.lagging = true
				s.c.evidence.Unfit = "c has local changes"
			})

			s.wait(8)
			s.a.stop()
			s.want(20, "b>a b was 8s behind; c>a c has local changes")
		},
		"no quorum": func(s *site) {
			s.Cut(s.b.session, true)
			s.Cut(s.c.session, true)
			s.a.stop()
			const away = "the cluster has no quorum, or this machine can't reach it"
			s.want(20, "b>a "+away+"; c>a "+away)
		},
		"paused": func(s *site) {
			s.Change(func(r *cluster.Roster) { r.Paused = true })
			s.a.stop()
			s.want(40, "b>a the cluster is paused; c>a the cluster is paused")
			s.equal("a and b are paused", []bool{false, true}, []bool{s.a.keeper.Paused(), s.b.keeper.Paused()})
			s.Change(func(r *cluster.Roster) { r.Paused = false })
			s.want(5, "b>b; c>b")
			s.equal("b is paused", false, s.b.keeper.Paused())
			s.change(func() { s.equal("announced", []string{"the cluster is paused"}, s.b.waits) })
		},
		"twice in a row": func(s *site) {
			s.a.stop()
			s.want(10, "b>b; c>b")
			s.a.start()
			s.wait(5)
			s.b.stop()
			s.want(10, "a>b "+limit+"; c>b "+limit)

			for _, x := range s.all() { // waiting that long would take seconds
				x.keeper.mu.Lock()
				x.keeper.last.At = x.keeper.last.At.Add(-moveEvery)
				x.keeper.mu.Unlock()
			}

			s.want(5, "a>a; c>a")
		},
		"the first receiver asks once, skips an epoch and holds the lease": func(s *site) {
			polls := 0
			s.change(func() { s.b.polled = func() { polls++ } })
			s.a.stop()

			for i := 0; i < 10 && s.b.Claim().Origin == "a"; i++ {
				s.wait(1)
			}

			s.equal("claim", wire.Claim{Epoch: 3, Origin: "b"}, s.b.Claim())
			s.equal("holders", []string{"b"}, s.holders())
			s.change(func() { s.equal("polls", 1, polls) })
		},
		"the first receiver is fit a moment after the second": func(s *site) {
			heal := func() { s.change(func() { s.b.evidence.Unfit = "" }) }
			s.change(func() {
				s.b.evidence.Unfit = "not yet"
				s.c.polled = func() { time.AfterFunc(100*time.Millisecond, heal) }
			})

			s.a.stop()
			s.want(12, "b>b; c>b")
		},
		"the lease follows a handover": func(s *site) {
			s.change(func() { s.a.claim = wire.Claim{Epoch: 2, Origin: "c"} })
			s.want(2, "a>c; b>c; c>c")
			s.equal("holders", []string{"c"}, s.holders())
		},
		"the new origin dies before its first proof": func(s *site) {
			s.wait(15)
			s.c.stop()
			s.change(func() { s.a.claim = wire.Claim{Epoch: 2, Origin: "c"} })
			s.want(10, "a>c; b>c")
			const unproved = " has no proof from c that its copy is complete"
			s.want(10, "a>c a"+unproved+"; b>c b"+unproved)
		},
		"another server has the lease": func(s *site) {
			s.cut("ac", "bc")
			s.change(func() { s.c.claim = wire.Claim{Epoch: 2, Origin: "c"} })
			s.a.stop()
			s.want(10, "b>a only 1 of 2 receivers can be asked; c>c")
		},
		"the copy changes during the poll": func(s *site) {
			s.change(func() { s.b.polled = func() { s.b.evidence.Unfit = "b has local changes" } })
			s.a.stop()
			s.want(15, "b>c; c>c")
		},
		"the last scan finds a change": func(s *site) {
			s.change(func() { s.b.refusal = errors.New("b has local changes") })
			s.a.stop()
			s.wait(10)
			s.change(func() { s.equal("announced", true, slices.Contains(s.b.waits, "b has local changes")) })
			s.equal("origin", "a", s.b.Claim().Origin)
		},
		"the store goes back to an older move": func(s *site) {
			s.record(s.c, 5, time.Minute)
			s.record(s.c, 3, time.Hour)
			s.a.stop()
			s.want(10, "b>a "+limit+"; c>a "+limit)
		},
		"only a signed move of a near epoch counts": func(s *site) {
			s.record(s.c, 7, time.Hour)
			s.record(nil, 9, 0)
			s.record(s.c, 1000, 0)
			s.a.stop()
			s.want(10, "b>b; c>b")
			s.equal("claim", wire.Claim{Epoch: 8, Origin: "b"}, s.b.Claim())
		},
	} {
		t.Run(name, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { story(newSite(t)) }) })
	}
}
