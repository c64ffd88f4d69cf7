package datapath

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/cilium/ebpf"
	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/datapath/nexthop"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

// playFlood returns all that can be seen of a seeded flood, with some packets of known clients among its SYNs.
func playFlood(t *testing.T, seed uint64, short bool) (seen []string) {
	r := newRig(t, 256)
	onOneCPU(t) // each CPU has its own share of the flight recorder
	random := rand.New(rand.NewPCG(seed, 2))
	r.table.network = new(nexthop.Resolver)
	r.linear = true

	services := shortServices(r, random)
	if !short {
		r.table.control.at(0).Watch = watchTrace
	}

	for round := range 3000 {
		s := services[random.IntN(len(services))]
		request := s.request(lvs.TCP, s.Addr.Port())
		request.from = nthEndpoint(s.client, random.IntN(900), 3)

		flags := "S"
		if random.IntN(8) == 0 {
			flags = []string{"A", "FA", "R", "<SA"}[random.IntN(4)]
		}
		seen = append(seen, s.send(r, random, request, flags)...)

		if random.IntN(200) == 0 {
			seen = append(seen, fmt.Sprint(s.change(r, random)))
		}

		if round%100 == 0 {
			recorded, skipped, err := r.table.Incidents()
			must.NoError(t, err)
			seen = append(seen, r.books(), fmt.Sprint(r.pool(), len(recorded), skipped, r.table.control.at(0).Overflow))
		}
	}

	return seen
}

// TestQuickFloodAsFull runs the same flood through the short path and the full path, and compares the results.
func TestQuickFloodAsFull(t *testing.T) {
	need.Root(t)

	seed := *frameSeed
	if seed == 0 {
		seed = newSeed()
	}
	t.Logf("go test -run %s -frame-seed %d", t.Name(), seed)

	var full, short []string
	if !t.Run("full", func(t *testing.T) { full = playFlood(t, seed, false) }) ||
		!t.Run("short", func(t *testing.T) { short = playFlood(t, seed, true) }) {
		return
	}

	for i := range full {
		if full[i] != short[i] {
			t.Fatalf("step %d (-full +short):\n%s", i, cmp.Diff(full[i], short[i]))
		}
	}
}

// TestQuickFlood checks that a flood needs no stage of the full path, and that the flight recorder counts what it skips.
func TestQuickFlood(t *testing.T) {
	r := newRig(t, 64)
	onOneCPU(t) // each CPU has its own share of the flight recorder
	client := fullService(r, lvs.DirectRoute)
	r.tune("half_open_max", "50")

	const filling, flood = 500, 100
	for i := range filling {
		r.follow(client(i), flagSYN)
	}

	_, skippedBefore, err := r.table.Incidents()
	must.NoError(t, err)

	// The full path would count these packets as internal drops.
	stages := r.objects.Stages
	if r.tc != nil {
		stages = r.objects.StagesTc
	}

	const stageStateless = uint32(5)
	var stateless uint32
	must.NoError(t, stages.Lookup(stageStateless, &stateless))
	program := must.Get(ebpf.NewProgramFromID(ebpf.ProgramID(stateless)))
	defer program.Close()

	must.NoError(t, stages.Delete(stageStateless))
	defer func() { must.NoError(t, stages.Put(stageStateless, program)) }()

	r.counted(map[string]uint64{"forward stateless": flood}, func() {
		for i := range flood {
			r.follow(client(filling+i), flagSYN)
		}
	})

	_, skipped, err := r.table.Incidents()
	must.NoError(t, err)
	if skipped-skippedBefore != flood {
		t.Errorf("the flight recorder has skipped %d packets, want %d", skipped-skippedBefore, flood)
	}
}
