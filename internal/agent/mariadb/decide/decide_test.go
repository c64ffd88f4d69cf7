package decide

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"
	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology/topologytest"
	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/arbiter"
	"github.com/drover-lvs/drover/internal/cluster/census"
	"github.com/drover-lvs/drover/internal/cluster/store/etcd"
)

// ready returns the view of the server with index self, on a site that is ready for a failover.
func ready(n, self int) *View {
	arbiters := []string{"a", "b", "c"}
	l := topologytest.Running(n, arbiters...)
	open := arbiter.Motion{Term: arbiter.Term{Epoch: 5, Round: 1}}

	return &View{
		Limit: Limit{3, 30 * time.Minute}, Servers: l, Self: l[self], LeaseHolder: "db1", Arbiters: arbiters,
		Tally: arbiter.Tally{Motion: open, Votes: map[string]arbiter.Motion{"a": open, "b": open}},
	}
}

func primaryDies(v *View) {
	topologytest.Kill(v.Servers[0])
	v.LeaseHolder = ""
}

func replicaDies(v *View) {
	topologytest.Kill(v.Servers[1])
	v.Servers[0].Waiting = true
	v.SinceCommit = AloneAfter
}

func restarts(v *View) {
	p := v.Servers[0]
	p.Writable = false
	p.SemiSync = false
	v.LeaseHolder = ""
}
func pauses(v *View)      { v.Paused = true }
func losesQuorum(v *View) { v.StoreDown = true }
func votedAlone(v *View)  { v.Tally.Motion.Outcome = arbiter.Alone }
func wasAlone(v *View) {
	v.Servers[0].Record.Alone = topology.Alone
	v.Servers[0].SemiSync = false
}
func votedOut(v *View)  { v.Tally.Motion.Outcome = arbiter.Replace }
func leaseEnds(v *View) { v.LeaseHolder = "" }
func hangs(v *View)     { v.SinceCommit = hungLimit }

func replaced(v *View) {
	s := v.Servers[1]
	s.Source = topology.Source{}
	s.Writable = true
	s.Record = topology.Record{Epoch: 6, Name: "db2", ServerID: 2, Alone: topology.Alone}
}

func TestDecide(t *testing.T) {
	type changes = []func(*View)

	for _, c := range []struct {
		name          string
		servers, self int
		changes       changes
		want          Action
		why           string
	}{
		{"a healthy primary", 2, 0, nil, Nothing, ""},
		{"a healthy replica", 2, 1, nil, Nothing, ""},
		{"the primary dies", 3, 1, changes{primaryDies}, FailOver, ""},
		{"its lease still runs", 2, 1, changes{primaryDies, func(v *View) { v.LeaseHolder = "db1" }}, Nothing, ""},
		{"only its agent dies", 2, 1, changes{leaseEnds}, Nothing, ""},
		{"it answers and hangs", 2, 1, changes{leaseEnds, hangs}, FailOver, ""},
		{"it has restarted", 2, 1, changes{restarts}, Nothing, ""},
		{"it stays read-only", 2, 1, changes{restarts, func(v *View) { v.SinceWritable = readOnlyLimit }}, FailOver, ""},
		{"paused", 2, 1, changes{primaryDies, pauses}, Nothing, "paused"},
		{"no quorum", 2, 1, changes{primaryDies, losesQuorum}, Nothing, "no quorum"},
		{"too often", 2, 1, changes{primaryDies, func(v *View) { v.RecentFailovers = 3 }}, Nothing, "failover_limit 3 30m is reached"},
		{"a replica is down too", 3, 1, changes{primaryDies, func(v *View) { topologytest.Kill(v.Servers[2]) }}, Nothing, "db3 may have commits"},
		{"the replica missed that it went alone", 2, 1, changes{primaryDies, votedAlone}, Nothing, "db1 may have committed alone"},
		{"it died before it announced its term", 2, 1, changes{primaryDies, func(v *View) { v.Tally.Motion.Round = 0 }}, Nothing, "has not told"},

		{"the last replica dies", 2, 0, changes{replicaDies}, GoAlone, ""},
		{"a moment ago", 2, 0, changes{replicaDies, func(v *View) { v.SinceCommit = time.Second }}, Nothing, ""},
		{"it is only slow", 2, 0, changes{func(v *View) {
			v.Self.Waiting = true
			v.SinceCommit = AloneAfter
		}}, Nothing, ""},
		{"without the lease", 2, 0, changes{replicaDies, leaseEnds}, Nothing, ""},
		{"alone without a quorum", 2, 0, changes{replicaDies, losesQuorum}, Nothing, "no quorum"},
		{"alone while paused", 2, 0, changes{replicaDies, pauses}, Nothing, "paused"},
		{"the site prefers waiting", 2, 0, changes{replicaDies, func(v *View) { v.NeverAlone = true }}, Nothing, "without_replica wait"},
		{"the replica may have taken over", 2, 0, changes{replicaDies, votedOut}, Nothing, "agreed to replace"},
		{"it restarts while alone", 2, 0, changes{replicaDies, votedAlone, wasAlone, restarts}, Reopen, ""},
		{
			"an operator has replaced it meanwhile", 2, 0,
			changes{replicaDies, votedAlone, wasAlone, restarts, func(v *View) { v.Tally.Motion.Epoch++ }},
			Nothing, "newer state",
		},
		{"an operator lets it go alone", 2, 0, changes{wasAlone}, AnnounceAlone, ""},

		{"the replica is back", 2, 0, changes{votedAlone}, BeginTerm, ""},
		{"a failover was given up", 2, 0, changes{votedOut}, BeginTerm, ""},
		{"a director has joined", 2, 0, changes{func(v *View) { v.Arbiters = append(v.Arbiters, "d") }}, BeginTerm, ""},
		{"the store is empty", 2, 0, changes{func(v *View) { v.Tally = arbiter.Tally{} }}, BeginTerm, ""},
		{"a lost quorum changes nothing", 2, 0, changes{losesQuorum, leaseEnds}, Nothing, ""},

		{"it is alone, and has said so", 2, 0, changes{wasAlone, votedAlone, replicaDies}, Nothing, ""},
		{"it restarts while alone, beside its replica", 2, 0, changes{wasAlone, votedAlone, restarts}, Nothing, ""},
		{"it waits in a term that it has not announced", 2, 0, changes{replicaDies, func(v *View) { v.Tally.Motion.Round = 0 }}, Nothing, "has not told"},
		{"a primary that answers needs no vote", 2, 1, changes{restarts, votedAlone, func(v *View) { v.SinceWritable = readOnlyLimit }}, FailOver, ""},
		{"a replica has yet to apply the promotion", 3, 2, changes{replaced, func(v *View) { v.Self.Source.Host = "192.0.2.2" }}, Nothing, ""},
		{"the old primary returns", 2, 0, changes{replaced}, Rejoin, ""},
		{"it returns while paused", 2, 0, changes{replaced, pauses}, Nothing, "paused"},
	} {
		v := ready(c.servers, c.self)
		for _, change := range c.changes {
			change(v)
		}

		got, why := v.Decide()
		if got != c.want || !strings.Contains(why, c.why) || (why == "") != (c.why == "") {
			t.Errorf("%s: got %q because %q, want %q because %q", c.name, got, why, c.want, c.why)
		}
	}
}

// Whatever else has happened, no agent acts against the pause, the proof or the other side's vote.
func TestDecideAfterRandomFaults(t *testing.T) {
	changes := []func(*View){
		primaryDies, replicaDies, restarts, pauses, losesQuorum, votedAlone, votedOut, leaseEnds, hangs,
		func(v *View) { v.Servers[1].Witness = false }, func(v *View) { v.SinceWritable = readOnlyLimit },
	}

	seen := map[Action]int{}
	for seed := range uint64(3000) {
		random := rand.New(rand.NewPCG(seed, 0))
		v := ready(2+random.IntN(2), random.IntN(2))
		for range 1 + random.IntN(4) {
			changes[random.IntN(len(changes))](v)
		}

		got, _ := v.Decide()
		seen[got]++

		dead := v.Servers[0].Err != nil
		outcome := v.Tally.Motion.Outcome
		unproven := slices.ContainsFunc(v.Servers[1:], func(s *topology.State) bool { return !s.Witness })
		if (got == FailOver || got == GoAlone) && (v.Paused || v.StoreDown) ||
			got == FailOver && (v.LeaseHolder != "" || dead && (outcome == arbiter.Alone || unproven)) ||
			got == GoAlone && (v.LeaseHolder != "db1" || outcome == arbiter.Replace) {
			t.Fatalf("seed %d: %s would %s with %+v", seed, v.Self.Name, got, v)
		}
	}

	if seen[FailOver] < 50 || seen[GoAlone] < 10 {
		t.Errorf("too few actions: %v", seen)
	}
}

func TestAWebServerIsNoArbiter(t *testing.T) {
	machine := func(id string, host int, role cluster.Role) cluster.Machine {
		return cluster.Machine{ID: id, Address: netip.MustParseAddrPort(fmt.Sprintf("192.0.2.%d:7420", host)), Roles: []cluster.Role{role}, Voter: true}
	}
	got := Arbiters(topologytest.Healthy(2), []cluster.Machine{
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
		"the directors": func(c *census.Census) {
			delete(c.Seen.Present, "3")
			c.Roster.Endpoints = []string{"192.0.2.9:2379"}
		},
	} {
		c := &census.Census{Seen: census.Seen{Present: map[string]census.Presence{}}}
		ids := []string{"1", "2", "3"}
		for _, id := range ids {
			m := cluster.Machine{ID: id, Address: netip.MustParseAddrPort("192.0.2." + id + ":7420")}
			c.Roster.Machines = append(c.Roster.Machines, m)
			c.Members = append(c.Members, etcd.Member{Address: m.EtcdAddress()})
			c.Seen.Present[id] = census.Presence{}
		}

		change(c)
		got := QuorumRisk(c, topologytest.Healthy(2)[0], ids)
		if !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAFreezeDoesNotCountAsWaiting(t *testing.T) {
	var w Stopwatch
	l := ready(2, 0).Servers
	now := time.Now()
	w.Update(now, l)
	w.Update(now.Add(time.Hour), l)
	if w.SinceCommit != time.Second {
		t.Errorf("still for %s, want 1s", w.SinceCommit)
	}
}

func TestReturningPrimaryGetsItsWholeTime(t *testing.T) {
	var w Stopwatch
	var got []time.Duration
	for i, change := range []func(*View){func(*View) {}, restarts, restarts, primaryDies, restarts} {
		v := ready(2, 1)
		change(v)
		w.Update(time.Unix(0, int64(i)), v.Servers)
		got = append(got, w.SinceWritable)
	}

	if diff := cmp.Diff([]time.Duration{0, 1, 2, 0, 1}, got); diff != "" {
		t.Errorf("read-only for (-want +got):\n%s", diff)
	}
}

func TestHungPrimaryKeepsItsLeaseOnlyWithoutReplicas(t *testing.T) {
	for replicas, want := range []bool{true, false} {
		v := ready(2, 0)
		v.SinceCommit = hungLimit
		v.Self.AckerCount = replicas
		if v.DeservesLease() != want {
			t.Errorf("with %d replicas: got %t", replicas, !want)
		}
	}
}

func TestNoFailoverIsPromisedWithoutALogin(t *testing.T) {
	v := ready(2, 1)
	v.Self.LoginErr = session.MarkRefusal(mysql.ErrUnknownPlugin)
	if why, _ := v.Readiness(); why != v.Self.Name+" refuses the login" {
		t.Errorf("got the reason %q", why)
	}
}
