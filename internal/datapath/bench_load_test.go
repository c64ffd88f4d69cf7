//go:build bench

package datapath

import (
	"encoding/binary"
	"sync/atomic"

	"github.com/cilium/ebpf"

	"github.com/drover-lvs/drover/test/must"
)

// A benchLoad sends the next n packets or connections of a case to an entry program. It returns the cost of one in ns,
// without the floor.
type benchLoad func(entry *ebpf.Program, n int) float64

// A benchStep is one packet of a connection.
type benchStep struct {
	flags string
	reply bool
}

// The packets of a connection with one request, as far as the director sees them.
var (
	shortDR  = []benchStep{{"S", false}, {"A", false}, {"A", false}, {"FA", false}, {"A", false}}
	shortNAT = []benchStep{
		{"S", false}, {"SA", true}, {"A", false}, {"A", false}, {"A", true}, {"FA", false}, {"FA", true}, {"A", false},
	}
)

// floodFlows is more than a round of a flood sends, so no SYN comes twice.
const floodFlows = 1 << 22

// inFlight is how many whole connections are open at a time.
const inFlight = 2500

func (b *bench) stream(g *benchObjects, step benchStep) *stream {
	c := b.benchCase
	c.reply = step.reply
	s := newStream(b.t, g, b.rig, c, step.flags, b.entry())
	s.flows.Client += b.firstClient
	return s
}

// load opens the case's connections by packets, unless they are to be new, and returns what to measure.
func (b *bench) load() benchLoad {
	b.t.Helper()

	b.turn(0)
	syn := b.stream(b.generator, benchStep{flags: "S"})
	switch {
	case b.second != nil:
		return b.onTwoCPUs(syn)
	case b.steps != nil:
		return b.wholeConnections()
	case b.flood:
		b.fillWithSYNs()
		syn.flows.Count = floodFlows
		return syn.costAt
	case b.fresh:
		return syn.costAt
	}

	syn.send(b.flows)
	ack := b.stream(b.generator, benchStep{flags: "A"})
	ack.flows.Stride = 1 // the quickest order
	ack.send(b.flows)

	s := b.stream(b.generator, benchStep{"A", b.reply})
	if b.reply && b.forward == byFullNAT {
		conns, err := b.table.Connections()
		must.NoError(b.t, err)
		local := conns[0].Local.Addr().As4()
		s.flows.Client = binary.BigEndian.Uint32(local[:])
		s.flows.Port = conns[0].Local.Port()
	}

	return s.costAt
}

// fillWithSYNs sends SYNs from other clients than the case's, until no more get an entry. A round takes less than a
// second on the data path's clock, so no entry becomes free.
func (b *bench) fillWithSYNs() {
	syn := b.stream(b.generator, benchStep{flags: "S"})
	syn.flows.Client += floodFlows >> 15 // the generator has so many ports for each address
	syn.flows.Count = 2 * b.capacity
	syn.send(int(syn.flows.Count))
}

func (s *stream) costAt(entry *ebpf.Program, packets int) float64 {
	s.to = entry
	return s.cost(packets)
}

// wholeConnections takes a batch of connections through each step, and then begins the next batch.
func (b *bench) wholeConnections() benchLoad {
	var streams []*stream
	for _, step := range b.steps {
		s := b.stream(b.generator, step)
		s.flows.Stride = 1
		streams = append(streams, s)
	}

	return func(entry *ebpf.Program, n int) (ns float64) {
		for left := n; left > 0; left -= inFlight {
			batch := min(left, inFlight)
			for _, s := range streams {
				ns += s.costAt(entry, batch) * float64(batch) / float64(n)
			}
		}

		return ns
	}
}

// onTwoCPUs sends half of the SYNs from each of two CPUs at the same time.
func (b *bench) onTwoCPUs(first *stream) benchLoad {
	second := b.stream(b.second, benchStep{flags: "S"})
	second.flows.Next = uint32(b.flows / 3)

	return func(entry *ebpf.Program, n int) float64 {
		first.to = entry
		second.to = entry
		return b.together(first, second, n)
	}
}

// linesOnTwoCPUs returns the floor for two CPUs: both run the program that reads a cache line for each flow.
func (b *bench) linesOnTwoCPUs(first *stream) func(n int) float64 {
	if b.second == nil {
		return nil
	}
	second := newStream(b.t, b.second, b.rig, b.benchCase, "A", b.second.ReadLine)
	return func(n int) float64 { return b.together(first, second, n) }
}

// together sends n packets, half by each stream on its own CPU. The cost is the mean of the two.
func (b *bench) together(first, second *stream, n int) float64 {
	streams := [2]*stream{first, second}
	shares := [2]int{n / 2, n - n/2}
	var ns [2]float64
	var started atomic.Int32

	first.aim()
	second.aim()
	pinToCPU(b.t, 0, 1) // onTwoCPUs takes its CPUs from this thread's
	defer pinToCPU(b.t, 0)

	b.rig.onTwoCPUs(b.t, 0, func(*worker) error {
		i := started.Add(1) - 1
		for started.Load() < 2 { //nolint:staticcheck // a sleeping thread would start late
		}
		ns[i] = streams[i].fire(max(1, shares[i]))
		return nil
	}, func() error { return nil })

	return (ns[0]+ns[1])/2 - first.generatorCost(n)
}
