package datapath

import (
	"fmt"
	"sync/atomic"

	"github.com/cilium/ebpf"
)

// creditBatch returns how many new connections a CPU adds to the table's shared counts at a time
// (bpf/table/credit.h). A CPU holds less than two batches, so all together hold less than 1/2048 of
// the table.
func creditBatch(connections uint32, cpus int) uint32 {
	return max(1, min(64, connections/4096/uint32(cpus)))
}

// totalCredit returns by how much the table's shared counts are too high. credits is nil for an older data path.
func totalCredit(credits *ebpf.Map) (total directorCredit, err error) {
	if credits == nil {
		return total, nil
	}

	each, err := perCPU[directorCredit](credits, 0)
	if err != nil {
		return total, fmt.Errorf("read the CPUs' credits: %w", err)
	}

	for _, c := range each {
		total.Live += c.Live
		total.HalfOpen += c.HalfOpen
	}

	return total, nil
}

// connectionsInUse returns the number of entries of the connection table that are not free.
func connectionsInUse(pool, credits *ebpf.Map) (uint32, error) {
	credit, err := totalCredit(credits)
	if err != nil {
		return 0, err
	}

	counts, err := mapArray[directorPool](pool)
	if err != nil {
		return 0, err
	}

	live := uint32(atomic.LoadUint64(&counts.at(0).Live))
	return live - min(live, credit.Live), counts.close()
}
