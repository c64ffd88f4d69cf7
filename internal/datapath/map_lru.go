package datapath

import (
	"errors"
	"fmt"

	"github.com/cilium/ebpf"
)

const (
	// lruBatch is how many free entries of an LRU map each CPU may hold for itself
	// (LOCAL_FREE_TARGET in kernel/bpf/bpf_lru_list.c). When a CPU finds fewer, the kernel evicts,
	// however empty the map is. Kernels with commit d4adf1c9ee77 take smaller batches from a small
	// map, but no probe shows that.
	lruBatch = 128

	// maxLRUBytes bounds the values of a map that is enlarged for those batches. Only lblcr's, of 4 KiB each, reach it.
	maxLRUBytes = 32 << 20
)

// lruEntries returns the size at which half of an LRU map's declared entries are usable while every CPU holds a batch.
func lruEntries(declared *ebpf.MapSpec, cpus int) uint32 {
	wanted := declared.MaxEntries/2 + lruBatch*uint32(cpus)
	return max(declared.MaxEntries, min(wanted, maxLRUBytes/declared.ValueSize))
}

// isSizedByCPUs reports whether a map gets lruEntries. A map of one entry waits for its group to
// grow, and few CPUs ever add to refusals.
func isSizedByCPUs(name string, m *ebpf.MapSpec) bool {
	return m != nil && m.Type == ebpf.LRUHash && m.MaxEntries > 1 && name != directorMapRefusals
}

// sizeLRUMaps enlarges the LRU maps of a new data path for that many possible CPUs.
func sizeLRUMaps(spec *ebpf.CollectionSpec, cpus int) {
	for name, m := range spec.Maps {
		if isSizedByCPUs(name, m) {
			m.MaxEntries = lruEntries(m, cpus)
		}
	}
}

// enlargeLRUMaps is sizeLRUMaps for an upgrade. It changes the plan, so that each running map that
// is too small is replaced by a larger copy.
func enlargeLRUMaps(running mapSet, spec *ebpf.CollectionSpec, changes []MapChange, cpus int) {
	sizeLRUMaps(spec, cpus)

	for i, c := range changes {
		if c.Action != mapReused || !isSizedByCPUs(c.Name, spec.Maps[c.Name]) {
			continue
		}

		has := running[c.Name].MaxEntries()
		wanted := spec.Maps[c.Name].MaxEntries
		if has > 1 && has < wanted {
			changes[i] = MapChange{c.Name, mapConverted, fmt.Sprintf("it grows to %d entries for %d CPUs", wanted, cpus)}
		}
	}
}

// copyCache copies an LRU map. If the programs replace its entries faster than they can be read, a part is enough.
func copyCache(to, from *ebpf.Map) error {
	err := copyEntries(to, from)
	if errors.Is(err, ebpf.ErrIterationAborted) {
		return nil
	}
	return err
}
