//go:build bench

package datapath

import (
	"slices"
	"testing"

	"github.com/cilium/ebpf"

	"github.com/drover-lvs/drover/internal/datapath/nexthop"
	"github.com/drover-lvs/drover/test/bench/rounds"
	"github.com/drover-lvs/drover/test/must"
)

const (
	benchTurns = 9       // bursts of each program in a round
	benchBurst = 100_000 // packets
	clockStep  = 25      // ms before each burst: the timer's longest wait
	strays     = 10_000  // one in this many packets may miss its entry, because part of the table is full by chance
)

// A bench is a data path with the services of a case.
type bench struct {
	*rig
	benchCase
	t           *testing.T
	generator   *benchObjects
	capacity    uint32        // of the connection table
	firstClient uint32        // added to the clients' addresses
	second      *benchObjects // the generator of the second CPU, if the case has one
}

func newBench(t *testing.T, g *benchObjects, c benchCase, capacity uint32) *bench {
	t.Helper()

	b := &bench{benchCase: c, t: t, generator: g, capacity: capacity}
	if c.twoCPUs {
		b.second = loadGenerator(t, capacity)
	}

	b.rig = newRig(t, capacity)
	pinToCPU(t, 0)
	if c.forward == byTunnel || c.forward == byFullNAT {
		b.table.network = new(nexthop.Resolver) // it knows the director's address towards the servers
	}

	allowTX(t, b.objects.Devices, c.oneArm)
	if !c.flood {
		b.tune("half_open_max", "100") // all SYNs come before the first ACK
	}
	if c.exact {
		b.tune("batch_rate", "0")
	}

	must.NoError(t, b.table.setAccessRules(c.accessRules()))
	must.NoError(t, b.table.Begin())

	for i := range c.services {
		service := c.service(i)
		must.NoError(t, b.table.AddService(service))
		for n := range c.servers {
			must.NoError(t, b.table.AddDestination(service.ServiceKey, c.server(n)))
		}
	}

	must.NoError(t, b.table.Commit())
	return b
}

// allowTX says whether the two interfaces can use XDP_TX. A device's flags follow its index.
func allowTX(t *testing.T, devices *ebpf.Map, allow bool) {
	t.Helper()

	for _, row := range []uint32{1, 2} {
		device, err := devices.LookupBytes(row)
		must.NoError(t, err)
		device[4] &^= deviceTX
		if allow {
			device[4] |= deviceTX
		}

		must.NoError(t, devices.Put(row, device))
	}
}

// entry returns the program at the case's hook.
func (b *bench) entry() *ebpf.Program {
	if b.byTC {
		return b.borrowed.programsAtTC(b.t).DroverTc
	}
	return b.objects.DroverXdp
}

// costs are in ns for one packet, a value for each burst or round. All include the floor.
type costs struct {
	Floor    rounds.Values `json:"floor_ns"`
	Redirect rounds.Values `json:"redirect_ns"`
	Line     rounds.Values `json:"cold_line_ns"`
	Lines    rounds.Values `json:"cold_line_two_cpus_ns,omitempty"`
	Packet   rounds.Values `json:"today_ns"`
	Release  rounds.Values `json:"release_ns"`
	Base     rounds.Values `json:"base_ns"`
}

func (c costs) floors() rounds.Values { return c.Packet.Over(c.Floor) }

// addRound adds the medians of a round's bursts.
func (c *costs) addRound(bursts costs) {
	c.Floor = append(c.Floor, bursts.Floor.Median())
	c.Redirect = append(c.Redirect, bursts.Redirect.Median())
	c.Line = append(c.Line, bursts.Line.Median())
	if len(bursts.Lines) > 0 {
		c.Lines = append(c.Lines, bursts.Line.Median()*bursts.Lines.Over(bursts.Line).Median())
	}

	c.Packet = append(c.Packet, bursts.Packet.Median())
	c.Release = append(c.Release, bursts.relative(bursts.Release)...)
	c.Base = append(c.Base, bursts.relative(bursts.Base)...)
}

// relative returns a round's value for another contender, if that has run. It compares the bursts
// of each turn with each other, because the machine's speed changes between turns.
func (c costs) relative(other rounds.Values) rounds.Values {
	if len(other) == 0 {
		return nil
	}
	return rounds.Values{c.Packet.Median() / c.Packet.Over(other).Median()}
}

// round lets the programs take turns, burst by burst.
func (b *bench) round(release *ebpf.Program, packets int) (c costs) {
	b.t.Helper()

	load := b.load()
	contenders := []contender{{b, load, b.entry(), &c.Packet}, {b, load, release, &c.Release}}
	if b.base != nil {
		base, baseLoad := b.base(b, load)
		contenders = append(contenders, contender{base, baseLoad, base.entry(), &c.Base})
	}

	if b.fresh {
		packets = max(1, b.flows/benchTurns/len(contenders)/2) * 2 // they share the flows
	}

	toLines := newStream(b.t, b.generator, b.rig, b.benchCase, "A", b.generator.ReadLine)
	toRedirect := newStream(b.t, b.generator, b.rig, b.benchCase, "A", b.generator.OnlyRedirect)
	linesOnTwo := b.linesOnTwoCPUs(toLines)
	for range benchTurns {
		floor := toLines.run(b.generator.XdpFloor, packets)
		c.Floor = append(c.Floor, floor)
		c.Redirect = append(c.Redirect, floor+toRedirect.cost(packets))
		b.warm(toLines.costAt, b.generator.ReadLine)
		c.Line = append(c.Line, floor+toLines.cost(packets))
		if b.second != nil {
			c.Lines = append(c.Lines, floor+linesOnTwo(packets))
		}

		for _, one := range contenders {
			*one.costs = append(*one.costs, floor*float64(b.packetsEach())+one.burst(one.load, one.entry, packets))
		}

		slices.Reverse(contenders) // new connections fill the table, so the last has the hardest work
	}

	return c
}

// A contender is a load with the program that gets it.
type contender struct {
	*bench
	load  benchLoad
	entry *ebpf.Program
	costs *rounds.Values
}

// warm refills the CPU caches for a program after the others have run. It skips cases with millions of flows, which
// don't fit anyway.
func (b *bench) warm(load benchLoad, entry *ebpf.Program) {
	b.t.Helper()

	switch {
	case b.flood:
		load(entry, benchBurst)
	case !b.fresh && b.flows <= benchBurst:
		load(entry, b.flows)
	}
}

// burst returns the cost of a packet or a whole connection beyond the floor, and checks that the
// packets were forwarded.
func (b *bench) burst(load benchLoad, entry *ebpf.Program, n int) float64 {
	b.t.Helper()

	b.warm(load, entry)
	before := b.forwarded()
	b.turn(clockStep)

	ns := load(entry, n)
	if got, sent := b.forwarded()-before, n*b.packetsEach(); got > sent || got < sent-sent/strays {
		b.t.Fatalf("%s: %d of %d packets were forwarded; all outcomes: %v", b.benchCase.name, got, sent, b.outcomes())
	}

	return ns
}

// forwarded returns how many packets have had the outcomes that the case expects.
func (b *bench) forwarded() int {
	counted := b.outcomes()
	n := counted[b.outcome(b.reply)]
	if slices.ContainsFunc(b.steps, func(s benchStep) bool { return s.reply }) {
		n += counted[b.outcome(true)]
	}
	return int(n)
}
