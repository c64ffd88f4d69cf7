package datapath

import (
	"errors"
	"fmt"
	"math/bits"
	"sync/atomic"

	"github.com/cilium/ebpf"
)

// laneOutcomes lists the packet outcomes that a lane counts, in the order of enum lane_way in
// bpf/quick/lanes.h. A lane is one CPU's forwarding cache for one server. Packets that use it take
// the "short path" through the programs.
var laneOutcomes = [len(directorLane{}.Packets)]directorOutcome{
	directorOutcomeOUTCOME_FORWARD_ROUTE, directorOutcomeOUTCOME_FORWARD_MASQ_IN, directorOutcomeOUTCOME_FORWARD_TUNNEL,
}

// lanesFor returns the number of lanes (per-CPU forwarding caches) for a connection table, a power of two. They take at
// most 2 MiB in all, except that each CPU gets the least number.
func lanesFor(connections uint32, cpus int) uint32 {
	const least, most, inAll = 512, 4096, 32768
	n := max(least, min(most, inAll/uint32(cpus), connections/8))
	return 1 << (bits.Len32(n) - 1)
}

// invalidateLanes discards the per-CPU forwarding caches (bpf/quick/lanes.h), so that the short path rereads services,
// servers and settings.
func (t *Table) invalidateLanes() { atomic.AddUint32(&t.control.at(0).Changes, 1) }

// laneStats returns the packets and bytes forwarded to a server through its lanes (per-CPU forwarding caches), summed
// over all CPUs.
func laneStats(lanes *ebpf.Map, slot uint32) (total directorStats, err error) {
	if slot >= lanes.MaxEntries() {
		return total, nil
	}

	each, err := perCPU[directorLane](lanes, slot)
	for _, l := range each {
		total.InBytes += l.Bytes
		for _, n := range l.Packets {
			total.InPackets += n
		}
	}

	return total, err
}

// laneCounters returns how many packets the lanes (per-CPU forwarding caches) have forwarded, by outcome. lanes is nil
// for an older data path, and the result is then empty.
func laneCounters(lanes *ebpf.Map) (map[directorOutcome]uint64, error) {
	counted := map[directorOutcome]uint64{}
	if lanes == nil {
		return counted, nil
	}

	cpus, err := ebpf.PossibleCPU()
	if err != nil {
		return nil, err
	}

	keys := make([]uint32, lanes.MaxEntries())
	all := make([]directorLane, len(keys)*cpus)
	_, err = lanes.BatchLookup(new(ebpf.MapBatchCursor), keys, all, nil)
	if err != nil && !errors.Is(err, ebpf.ErrKeyNotExist) {
		return nil, fmt.Errorf("read the counters of the lanes: %w", err)
	}

	for way, outcome := range laneOutcomes {
		var total uint64
		for i := range all {
			total += all[i].Packets[way]
		}
		counted[outcome] = total
	}

	return counted, nil
}
