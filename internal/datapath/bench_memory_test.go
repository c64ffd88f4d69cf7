//go:build bench

package datapath

import (
	"fmt"
	"testing"

	"github.com/cilium/ebpf"

	"github.com/drover-lvs/drover/test/bench/rounds"
	"github.com/drover-lvs/drover/test/must"
)

// TestBenchMemory prints what the maps of a new data path take, as the kernel counts it.
func TestBenchMemory(t *testing.T) {
	options, err := rounds.FromEnvironment(1)
	must.NoError(t, err)
	if !options.Chosen("memory") {
		return
	}

	bytes := func(connections uint32) float64 {
		spec, err := sizedSpec(connections)
		must.NoError(t, err)
		startSmall(spec, ebpf.MustPossibleCPU())
		must.NoError(t, setConstants(spec, 0))
		return float64(memoryOf(t, spec, ebpf.MustPossibleCPU()))
	}

	rest := bytes(minConnections)
	fmt.Printf("\nmemory: %.1f bytes a connection, %.1f MiB for the rest\n\n",
		(bytes(DefaultConnections)-rest)/DefaultConnections, rest/(1<<20))
}
