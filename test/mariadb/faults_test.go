package mariadb_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb"
)

var (
	runs = flag.Int("runs", 1, "how many runs TestFaults makes")
	seed = flag.Int("seed", 1, "the seed of the first run")
)

// A trial is one seeded run on a healthy site under load.
type trial struct {
	*load
	random  *rand.Rand
	primary *node
}

var manualFaults = []struct {
	name string
	run  func(*trial)
}{
	{"kill", func(r *trial) { r.replace(r.primary.crash()) }},
	{"unplug", func(r *trial) { r.replace(r.primary.unplug()) }},
	{"freeze", func(r *trial) { r.replace(r.primary.freeze()) }},
	{"full disk", func(r *trial) { r.replace(r.primary.fillDisk()) }},
	{"replicas far behind", (*trial).farBehind},
	{"cut off from the replicas", func(r *trial) { r.replace(r.primary.isolate()) }},
	{"a replica receives nothing", (*trial).deafReplica},
	{"a replica's disk is full", (*trial).fullReplica},
	{"all crash", (*trial).powerCut},
	{"kill during a switchover", (*trial).killDuringSwitchover},
}

// TestFaults looks for every acknowledged order after each fault. Seeds 1 to 10 have three servers,
// 11 to 20 two, and so on. Runs share a site, so each also meets what earlier ones have left.
func TestFaults(t *testing.T) {
	t.Parallel()

	end := *seed + *runs
	for round := (*seed - 1) / len(manualFaults); round*len(manualFaults)+1 < end; round++ {
		first := max(*seed, round*len(manualFaults)+1)
		t.Run(fmt.Sprint("from seed ", first), func(t *testing.T) {
			t.Parallel()

			s := newSite(t, options{servers: 3 - round%2})
			for n := first; n < end && (n-1)/len(manualFaults) == round; n++ {
				fault := manualFaults[(n-1)%len(manualFaults)]
				pause := gentle
				if *runs > 5 {
					pause = gentle / 3
				}

				t.Logf("seed %d, %d servers: %s", n, s.servers, fault.name)
				r := &trial{primary: s.healthy(), load: s.startLoad(pause), random: rand.New(rand.NewPCG(uint64(n), 0))}
				r.stick(r.primary)
				r.flows(r.random.Int64N(10))
				fault.run(r)
				r.verify()
			}
		})
	}
}

func (r *trial) replica() *node { return r.except(r.primary)[r.random.IntN(r.servers-1)] }

// replace fails over, lets the old primary come back while clients write, and rejoins it.
func (r *trial) replace(undo func()) {
	next := r.replica().failover()
	r.flows(2)
	r.awaitPool(r.writer, next.name)
	undo()
	r.flows(5 + r.random.Int64N(10))
	if got := r.pool(r.writer); got != next.name {
		r.t.Fatalf("the writer VIP leads to %q, want %s", got, next.name)
	}

	r.primary.ok("rejoin")
}

// farBehind leaves acknowledged orders only in relay logs. With both threads stopped, START SLAVE would delete those.
func (r *trial) farBehind() {
	for _, n := range r.except(r.primary) {
		n.sql("STOP SLAVE SQL_THREAD")
	}

	r.flows(int64(2 * time.Second / r.pause))
	undo := r.primary.crash()

	for _, n := range r.except(r.primary) {
		if *runs <= 5 || r.random.IntN(2) == 0 {
			n.sql("STOP SLAVE")
		}
	}

	r.replace(undo)
}

func (r *trial) deafReplica() {
	deaf := r.replica()
	deaf.sql("STOP SLAVE IO_THREAD")
	if r.servers > 2 {
		r.flows(50)
	}

	undo := r.primary.crash()
	if r.servers > 2 {
		deaf.refuses(deaf.name+" lacks ", "failover", "--to", deaf.name)
	}

	r.replace(undo)
}

func (r *trial) fullReplica() {
	n := r.replica()
	n.fillDisk()()
	n.ok("rejoin")
}

// powerCut needs no operator: the agents bring everything back.
func (r *trial) powerCut() {
	for _, i := range r.random.Perm(r.servers) {
		r.nodes[i].kill()
	}
	for _, i := range r.random.Perm(r.servers) {
		r.nodes[i].start()
	}
}

func (r *trial) killDuringSwitchover() {
	victim := r.nodes[r.random.IntN(r.servers)]
	operator := r.replica()
	operator.interrupt(1+r.random.IntN(4), func(func()) { victim.kill() }, "switchover", "--to", operator.name)
	victim.start()
	if operator.status().Writes == mariadb.WritesStopped {
		_, _ = operator.drover("failover") // it may refuse if an agent has just reopened the primary; rejoin fails without one
	}

	for _, n := range r.except(r.named(operator.status().Primary)) {
		n.ok("rejoin")
	}
}
