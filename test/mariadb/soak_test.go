package mariadb_test

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/faults"
)

var (
	soakFaults = flag.Int("faults", 0, "how many faults TestSoakAutoFailover injects")
	soakSeed   = flag.Uint64("fault-seed", 0, "the seed of its first fault; 0: a random one")
)

// A run is one seeded fault on a healthy site under load.
type run struct {
	*autoSite
	load             *load
	random           *rand.Rand
	primary, replica *node
	outage           time.Duration // of the quorum
}

// A fault must end by itself for the clients while it lasts, unless it is one after which Drover may wait.
type fault struct {
	name    string
	main    bool // the quick test runs it too
	stays   bool // the primary must not change
	mayWait bool
	inject  func(*run) faults.Undo
}

var singleFaults = []fault{
	{name: "primary: MariaDB killed", main: true, inject: func(r *run) faults.Undo { return r.primary.crash() }},
	{name: "primary: power cut", main: true, inject: func(r *run) faults.Undo { return r.machines[r.primary].PowerOff() }},
	{name: "primary: frozen", main: true, inject: func(r *run) faults.Undo { return r.machines[r.primary].Freeze() }},
	{name: "primary: cut off", main: true, inject: func(r *run) faults.Undo { return r.machines[r.primary].Unplug() }},
	{name: "primary: agent restarted", main: true, stays: true, inject: func(r *run) faults.Undo {
		r.primary.killAgent()
		r.primary.startAgent()
		return func() {}
	}},
	{name: "primary: agent dead", stays: true, inject: func(r *run) faults.Undo {
		r.primary.killAgent()
		r.replica.awaitReason("has not reported")
		return r.primary.startAgent
	}},
	{name: "replica: power cut", main: true, stays: true, inject: func(r *run) faults.Undo { return r.machines[r.replica].PowerOff() }},
	{name: "replica: frozen", stays: true, inject: func(r *run) faults.Undo { return r.machines[r.replica].Freeze() }},
	{name: "replica: cut off", stays: true, inject: func(r *run) faults.Undo { return r.machines[r.replica].Unplug() }},
	{name: "quorum lost", main: true, stays: true, inject: func(r *run) faults.Undo {
		undo := r.loseQuorum()
		r.keepsWriting(r.outage)
		return undo
	}},
	{name: "director: agent frozen", stays: true, inject: func(r *run) faults.Undo {
		undo := r.machines[r.director].Freeze()
		r.keepsWriting(6 * time.Second)
		return undo
	}},
	{name: "switchover", main: true, inject: func(r *run) faults.Undo {
		r.replica.ok("switchover")
		return func() {}
	}},
	{name: "one-way partition", inject: func(r *run) faults.Undo {
		if r.random.IntN(2) == 0 {
			return r.machines[r.primary].Deafen(r.machinesOf(r.except(r.primary)...)...)
		}
		return r.machines[r.replica].Deafen(r.machines[r.primary])
	}},
	{name: "slow disk", inject: func(r *run) faults.Undo {
		undo := r.machines[r.nodes[r.random.IntN(r.servers)]].SlowDisk(time.Duration(100+r.random.IntN(900)) * time.Millisecond)
		r.keepsWriting(4 * time.Second)
		return undo
	}},
	// Only the epoch takes a value from a wall clock. This one is what a primary whose clock was
	// days ahead leaves behind.
	{name: "wrong clock, then killed", inject: func(r *run) faults.Undo {
		r.primary.sql(fmt.Sprint("UPDATE drover.state SET epoch=epoch+", (1+r.random.Int64N(30))*24*time.Hour.Milliseconds()))
		r.healthy()
		return r.primary.crash()
	}},
}

var doubleFault = fault{name: "two faults", mayWait: true, inject: func(r *run) faults.Undo {
	all := r.everyMachine()
	victims := []*faults.Machine{r.machines[r.primary], faults.Others(all, r.machines[r.primary])[r.random.IntN(len(all)-1)]}
	r.random.Shuffle(2, func(i, k int) { victims[i], victims[k] = victims[k], victims[i] })

	var undo []faults.Undo
	for _, victim := range victims {
		what, end := faults.Random(r.random, all, victim)
		r.t.Log(time.Now().Format(time.TimeOnly), what)
		undo = append(undo, end)
		time.Sleep(time.Duration(r.random.IntN(7000)) * time.Millisecond) // so that the next step meets any stage of a failover
	}

	r.random.Shuffle(2, func(i, k int) { undo[i], undo[k] = undo[k], undo[i] })
	return faults.All(undo...)
}}

func (r *run) keepsWriting(length time.Duration) {
	for begin := time.Now(); time.Since(begin) < length; {
		r.load.flows(2)
	}
}

// try injects a fault, waits until the site is healthy again, and looks for every acknowledged
// order. It returns the longest time without a write while the fault lasted.
//
// Each server also has a writer that bypasses the director. If two primaries acknowledged, the
// orders of one would be missing.
func (s *autoSite) try(f fault, seed uint64, outage time.Duration) time.Duration {
	r := &run{autoSite: s, primary: s.healthy(), random: rand.New(rand.NewPCG(seed, 1)), outage: outage}
	s.t.Logf("%s seed %d, %d servers, primary %s: %s",
		time.Now().Format(time.TimeOnly), seed, s.servers, r.primary.name, f.name)
	r.replica = s.except(r.primary)[r.random.IntN(s.servers-1)]
	r.load = s.startLoad(gentle)
	for _, n := range s.nodes {
		r.load.stick(n)
	}

	r.load.flows(1 + r.random.Int64N(10))
	begin := time.Now()
	epoch := r.primary.epoch()
	undo := f.inject(r)
	if !f.mayWait {
		r.load.flows(5)
	}

	gap, _ := r.load.gap(begin)
	undo()
	r.load.verify()
	if f.stays && r.primary.epoch() != epoch {
		s.t.Fatalf("%s was replaced", r.primary.name)
	}

	s.t.Logf("seed %d: no writes for %.2f s", seed, gap.Seconds())
	return gap
}

// TestSoakAutoFailover injects seeded faults into a site with two servers, and into one with three. It prints the
// times without writes. The seed decides the fault and the size of the site, so -fault-seed N -faults 1 repeats one.
func TestSoakAutoFailover(t *testing.T) {
	if *soakFaults == 0 {
		t.Skip("needs -faults; make soak runs it")
	}

	first := *soakSeed
	if first == 0 {
		first = 1 + rand.Uint64N(1e6)
	}

	t.Logf("-fault-seed %d -faults %d", first, *soakFaults)
	var mu sync.Mutex
	gaps := map[string][]time.Duration{}
	t.Cleanup(func() { printGaps(gaps) })

	all := slices.Concat(singleFaults, slices.Repeat([]fault{doubleFault}, 7))
	for _, servers := range []int{2, 3} {
		var seeds []uint64
		for seed := first; seed < first+uint64(*soakFaults); seed++ {
			if 2+int(seed%2) == servers {
				seeds = append(seeds, seed)
			}
		}

		onNewSite := func(t *testing.T) {
			s := newAutoSite(t, servers, "failover_limit 1000 10s")
			for len(seeds) > 0 {
				seed := seeds[0]
				outage := 10 * time.Second
				seeds = seeds[1:]
				if seed/2/uint64(len(all))%5 == 0 {
					outage = time.Minute
				}

				f := all[seed/2%uint64(len(all))]
				gap := s.try(f, seed, outage)
				if !f.mayWait {
					name := fmt.Sprint(f.name, ", ", servers, " servers")
					mu.Lock()
					gaps[name] = append(gaps[name], gap)
					mu.Unlock()
				}

				s.shrink()
			}
		}

		t.Run(fmt.Sprint(servers, " servers"), func(t *testing.T) {
			t.Parallel()
			for left := -1; len(seeds) > 0 && len(seeds) != left; { // after a failure, the other seeds get a new site
				left = len(seeds)
				t.Run(fmt.Sprint("from seed ", seeds[0]), onNewSite)
			}
		})
	}
}

func printGaps(gaps map[string][]time.Duration) {
	fmt.Printf("%-38s %4s %8s %8s\n", "seconds without writes", "runs", "median", "longest")
	for _, name := range slices.Sorted(maps.Keys(gaps)) {
		g := slices.Sorted(slices.Values(gaps[name]))
		fmt.Printf("%-38s %4d %8.2f %8.2f\n",
			name, len(g), (g[(len(g)-1)/2]+g[len(g)/2]).Seconds()/2, g[len(g)-1].Seconds())
	}
}

// shrink deletes the orders and old binary logs of a healthy site, whose disks are small.
func (s *autoSite) shrink() {
	s.healthy().sql("DELETE FROM shop.orders")
	for _, n := range s.nodes {
		n.sql("FLUSH LOCAL BINARY LOGS; PURGE BINARY LOGS BEFORE NOW() - INTERVAL 5 MINUTE")
	}
}
