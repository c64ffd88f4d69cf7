//go:build bench

package datapath

import (
	"github.com/cilium/ebpf"

	"github.com/drover-lvs/drover/test/must"
)

// A benchBase returns the load that a target compares a case with. Most run in the case's own data path.
type benchBase func(b *bench, load benchLoad) (*bench, benchLoad)

func withoutRules(b *bench, load benchLoad) (*bench, benchLoad) {
	return b, func(entry *ebpf.Program, n int) float64 {
		b.table.setUses(usesAccess, 0)
		defer b.table.setUses(usesAccess, usesAccess)
		return load(entry, n)
	}
}

func oneFlow(b *bench, _ benchLoad) (*bench, benchLoad) {
	one := *b
	one.flows = 1
	return &one, one.stream(b.generator, benchStep{flags: "A"}).costAt
}

func oneCPU(b *bench, _ benchLoad) (*bench, benchLoad) {
	syn := b.stream(b.generator, benchStep{flags: "S"})
	syn.flows.Next = uint32(b.flows / 3 * 2) // the two CPUs have the other flows
	return b, syn.costAt
}

// newConnection needs a data path of its own, because a flood has filled the case's table.
func newConnection(b *bench, _ benchLoad) (*bench, benchLoad) {
	calm := b.benchCase
	calm.flood = false

	other := newBench(b.t, b.generator, calm, b.capacity)
	return other, other.load()
}

func asNAT(b *bench, _ benchLoad) (*bench, benchLoad) {
	nat := *b
	nat.forward = byNAT
	nat.first = b.servers
	nat.firstClient = 64
	must.NoError(b.t, b.table.AddService(nat.service(0)))

	for i := range b.servers {
		must.NoError(b.t, b.table.AddDestination(nat.service(0).ServiceKey, nat.server(i)))
	}

	return &nat, nat.load()
}
