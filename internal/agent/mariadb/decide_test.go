package mariadb

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/arbiter"
	"github.com/drover-lvs/drover/internal/cluster/census"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/cluster/store/etcd"
	"github.com/drover-lvs/drover/internal/cluster/store/memory"
)

// ready returns the view of the server with index self, on a site that is ready for a failover.
func ready(n, self int) *view {
	l, open := healthy(n), arbiter.Motion{Term: arbiter.Term{Epoch: 5, Round: 1}}
	v := &view{
		config: new(defaults()), servers: l, self: l[self], holder: "db1", arbiters: []string{"a", "b", "c"},
		tally: arbiter.Tally{Motion: open, Votes: map[string]arbiter.Motion{"a": open, "b": open}},
	}
	for _, s := range l {
		s.record.notes = notes{termsNote: encode(terms{1, v.arbiters})}
	}
	for _, s := range l[1:] {
		s.acking, s.source.io, s.source.applying = true, "Yes", true
	}
	l[0].writable, l[0].semiSync, l[0].ackers = true, true, n-1
	return v
}

func primaryDies(v *view) { v.servers[0].die(); v.holder = "" }
func replicaDies(v *view) { v.servers[1].die(); v.servers[0].waiting, v.still = true, aloneAfter }
func restarts(v *view)    { p := v.servers[0]; p.writable, p.semiSync, v.holder = false, false, "" }
func pauses(v *view)      { v.paused = true }
func losesQuorum(v *view) { v.away = true }
func votedAlone(v *view)  { v.tally.Motion.Outcome = arbiter.Alone }
func wasAlone(v *view)    { v.servers[0].record.alone, v.servers[0].semiSync = alone, false }
func votedOut(v *view)    { v.tally.Motion.Outcome = arbiter.Replace }
func leaseEnds(v *view)   { v.holder = "" }
func hangs(v *view)       { v.still = hungLimit }

func replaced(v *view) {
	s := v.servers[1]
	s.source, s.writable, s.record = source{}, true, record{epoch: 6, name: "db2", serverID: 2, alone: alone}
}

func TestDecide(t *testing.T) {
	type changes = []func(*view)
	for _, c := range []struct {
		name          string
		servers, self int
		changes       changes
		want          action
		why           string
	}{
		{"a healthy primary", 2, 0, nil, doNothing, ""},
		{"a healthy replica", 2, 1, nil, doNothing, ""},
		{"the primary dies", 3, 1, changes{primaryDies}, doFailover, ""},
		{"its lease still runs", 2, 1, changes{primaryDies, func(v *view) { v.holder = "db1" }}, doNothing, ""},
		{"only its agent dies", 2, 1, changes{leaseEnds}, doNothing, ""},
		{"it answers and hangs", 2, 1, changes{leaseEnds, hangs}, doFailover, ""},
		{"it has restarted", 2, 1, changes{restarts}, doNothing, ""},
		{"it stays read-only", 2, 1, changes{restarts, func(v *view) { v.closed = closedLimit }}, doFailover, ""},
		{"paused", 2, 1, changes{primaryDies, pauses}, doNothing, "paused"},
		{"no quorum", 2, 1, changes{primaryDies, losesQuorum}, doNothing, "no quorum"},
		{"too often", 2, 1, changes{primaryDies, func(v *view) { v.recent = 3 }}, doNothing, "failover_limit 3 30m is reached"},
		{"a replica is down too", 3, 1, changes{primaryDies, func(v *view) { v.servers[2].die() }}, doNothing, "db3 may have commits"},
		{"the replica missed that it went alone", 2, 1, changes{primaryDies, votedAlone}, doNothing, "db1 may have committed alone"},
		{"it died before it announced its term", 2, 1, changes{primaryDies, func(v *view) { v.tally.Motion.Round = 0 }}, doNothing, "has not told"},

		{"the last replica dies", 2, 0, changes{replicaDies}, doAlone, ""},
		{"a moment ago", 2, 0, changes{replicaDies, func(v *view) { v.still = time.Second }}, doNothing, ""},
		{"it is only slow", 2, 0, changes{func(v *view) { v.self.waiting, v.still = true, aloneAfter }}, doNothing, ""},
		{"without the lease", 2, 0, changes{replicaDies, leaseEnds}, doNothing, ""},
		{"alone without a quorum", 2, 0, changes{replicaDies, losesQuorum}, doNothing, "no quorum"},
		{"alone while paused", 2, 0, changes{replicaDies, pauses}, doNothing, "paused"},
		{"the site prefers waiting", 2, 0, changes{replicaDies, func(v *view) { v.config.NeverAlone = true }}, doNothing, "without_replica wait"},
		{"the replica may have taken over", 2, 0, changes{replicaDies, votedOut}, doNothing, "agreed to replace"},
		{"it restarts while alone", 2, 0, changes{replicaDies, votedAlone, wasAlone, restarts}, doReopen, ""},
		{
			"an operator has replaced it meanwhile", 2, 0,
			changes{replicaDies, votedAlone, wasAlone, restarts, func(v *view) { v.tally.Motion.Epoch++ }},
			doNothing, "newer state",
		},
		{"an operator lets it go alone", 2, 0, changes{wasAlone}, doAnnounce, ""},

		{"the replica is back", 2, 0, changes{votedAlone}, doTerm, ""},
		{"a failover was given up", 2, 0, changes{votedOut}, doTerm, ""},
		{"a director has joined", 2, 0, changes{func(v *view) { v.arbiters = append(v.arbiters, "d") }}, doTerm, ""},
		{"the store is empty", 2, 0, changes{func(v *view) { v.tally = arbiter.Tally{} }}, doTerm, ""},
		{"a lost quorum changes nothing", 2, 0, changes{losesQuorum, leaseEnds}, doNothing, ""},

		{"it is alone, and has said so", 2, 0, changes{wasAlone, votedAlone, replicaDies}, doNothing, ""},
		{"it restarts while alone, beside its replica", 2, 0, changes{wasAlone, votedAlone, restarts}, doNothing, ""},
		{"it waits in a term that it has not announced", 2, 0, changes{replicaDies, func(v *view) { v.tally.Motion.Round = 0 }}, doNothing, "has not told"},
		{"a primary that answers needs no vote", 2, 1, changes{restarts, votedAlone, func(v *view) { v.closed = closedLimit }}, doFailover, ""},
		{"a replica has yet to apply the promotion", 3, 2, changes{replaced, func(v *view) { v.self.source.host = "192.0.2.2" }}, doNothing, ""},
		{"the old primary returns", 2, 0, changes{replaced}, doRejoin, ""},
		{"it returns while paused", 2, 0, changes{replaced, pauses}, doNothing, "paused"},
	} {
		v := ready(c.servers, c.self)
		for _, change := range c.changes {
			change(v)
		}
		if got, why := v.decide(); got != c.want || !strings.Contains(why, c.why) || (why == "") != (c.why == "") {
			t.Errorf("%s: got %q because %q, want %q because %q", c.name, got, why, c.want, c.why)
		}
	}
}

// Whatever else has happened, no agent acts against the pause, the proof or the other side's vote.
func TestDecideAfterRandomFaults(t *testing.T) {
	changes := []func(*view){
		primaryDies, replicaDies, restarts, pauses, losesQuorum, votedAlone, votedOut, leaseEnds, hangs,
		func(v *view) { v.servers[1].witness = false }, func(v *view) { v.closed = closedLimit },
	}
	seen := map[action]int{}
	for seed := range uint64(3000) {
		random := rand.New(rand.NewPCG(seed, 0))
		v := ready(2+random.IntN(2), random.IntN(2))
		for range 1 + random.IntN(4) {
			changes[random.IntN(len(changes))](v)
		}
		got, _ := v.decide()
		seen[got]++
		dead, outcome := v.servers[0].err != nil, v.tally.Motion.Outcome
		unproven := slices.ContainsFunc(v.servers[1:], func(s *server) bool { return !s.witness })
		if (got == doFailover || got == doAlone) && (v.paused || v.away) ||
			got == doFailover && (v.holder != "" || dead && (outcome == arbiter.Alone || unproven)) ||
			got == doAlone && (v.holder != "db1" || outcome == arbiter.Replace) {
			t.Fatalf("seed %d: %s would %s with %+v", seed, v.self.Name, got, v)
		}
	}
	if seen[doFailover] < 50 || seen[doAlone] < 10 {
		t.Errorf("too few actions: %v", seen)
	}
}

func TestReadiness(t *testing.T) {
	for want, change := range map[string]func(*view){
		"":                                  func(*view) {},
		"need a third as witness":           func(v *view) { v.tooFew = true },
		"paused":                            pauses,
		"no quorum":                         losesQuorum,
		"the agent of db1 has not reported": leaseEnds,
		"too few of the directors":          func(v *view) { delete(v.tally.Votes, "b") },
	} {
		v, s := ready(2, 1), Status{Primary: "db1", Failover: new(AutoFailover)}
		change(v)
		v.explain(&s, "")
		if ok := want == ""; s.Failover.Ready != ok || (len(s.Problems) == 0) != ok || !strings.Contains(s.Failover.Reason, want) {
			t.Errorf("got %+v and %v, want %q", s.Failover, s.Problems, want)
		}
	}
}

func TestAWebServerIsNoArbiter(t *testing.T) {
	machine := func(id string, host int, role cluster.Role) cluster.Machine {
		return cluster.Machine{ID: id, Address: netip.MustParseAddrPort(fmt.Sprintf("192.0.2.%d:7420", host)), Roles: []cluster.Role{role}, Voter: true}
	}
	got := healthy(2).arbiters([]cluster.Machine{
		machine("db", 1, cluster.Server), machine("web", 7, cluster.Server), machine("witness", 8, cluster.Witness), machine("lb", 9, cluster.Director),
	})
	if want := []string{"lb", "db", "witness"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestQuorumRisk(t *testing.T) {
	for want, change := range map[string]func(*census.Census){
		"":              func(*census.Census) {},
		"etcd's voters": func(c *census.Census) { c.Members[2].Learner = true },
		"voters are":    func(c *census.Census) { delete(c.Seen.Present, "3") },
		"the directors": func(c *census.Census) { delete(c.Seen.Present, "3"); c.Roster.Endpoints = []string{"192.0.2.9:2379"} },
	} {
		c, ids := &census.Census{Seen: census.Seen{Present: map[string]census.Presence{}}}, []string{"1", "2", "3"}
		for _, id := range ids {
			m := cluster.Machine{ID: id, Address: netip.MustParseAddrPort("192.0.2." + id + ":7420")}
			c.Roster.Machines, c.Members = append(c.Roster.Machines, m), append(c.Members, etcd.Member{Address: m.EtcdAddress()})
			c.Seen.Present[id] = census.Presence{}
		}
		change(c)
		if got := quorumRisk(c, healthy(2)[0], ids); !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, shared := t.Context(), memory.New()
		agent := func(name string) *lease {
			l := &lease{store: shared.Client(), key: leaseKey, name: name}
			t.Cleanup(l.detach)
			return l
		}
		take := func(l *lease, want error) store.State {
			t.Helper()
			if err := l.take(ctx); !errors.Is(err, want) {
				t.Fatalf("%s: got %v, want %v", l.name, err, want)
			}
			s, _ := shared.Client().List(ctx, "")
			if l.holds(s) != (want == nil) {
				t.Fatalf("%s: holds is %t", l.name, l.holds(s))
			}
			return s
		}
		db1, restarted, db2 := agent("db1"), agent("db1"), agent("db2")
		first := take(db1, nil).Find(leaseKey).Version
		db1.detach()
		take(restarted, nil)
		shared.Down(true)
		time.Sleep(time.Minute)
		shared.Down(false)
		take(restarted, nil)
		time.Sleep(time.Minute)
		s := take(db2, store.ErrChanged)
		if got := s.Find(leaseKey).Version; got != first {
			t.Errorf("the lease was free in between: version %d, want %d", got, first)
		}
		restarted.giveBack(ctx, s)
		take(db2, nil)
		db2.detach()
		time.Sleep(leaseTime + time.Second)
		take(db1, nil)
	})
}

func TestAFreezeDoesNotCountAsWaiting(t *testing.T) {
	var w stopwatch
	l, now := ready(2, 0).servers, time.Now()
	w.update(now, l)
	if w.update(now.Add(time.Hour), l); w.still != time.Second {
		t.Errorf("still for %s, want 1s", w.still)
	}
}

func TestRejoinGivesUpBeforeItFillsTheDisk(t *testing.T) {
	var r retry
	attempts, now := 0, time.Now()
	for ; attempts < 100 && r.allows(now, doRejoin, 6); now = now.Add(2 * time.Hour) {
		attempts++
		if r.note(now, rescuedError{session.ErrTooSlow}); r.allows(now, doRejoin, 6) {
			t.Fatal("no pause after a failure")
		}
	}
	if attempts != mostRescues || !r.allows(now, doRejoin, 7) {
		t.Errorf("%d attempts, want %d and more with the next primary", attempts, mostRescues)
	}
}
