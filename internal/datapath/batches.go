package datapath

import (
	"errors"
	"sync/atomic"

	"github.com/cilium/ebpf"
)

// connsOverload is the bit that marks a real server as overloaded. It shares a 64-bit word with the server's connection
// counters, in the map dest_conns. See CONNS_* in bpf/maps/types.h.
const connsOverload = 1 << 63

// isOverloaded reads that bit. Counts below 0 borrow from it: see bpf/schedule/thresholds.h.
func isOverloaded(conns uint64) bool { return (conns^conns<<1)&connsOverload != 0 }

// setOverloaded sets or clears it while the programs count.
func setOverloaded(conns *uint64, to bool) {
	for {
		old := atomic.LoadUint64(conns)
		if isOverloaded(old) == to || atomic.CompareAndSwapUint64(conns, old, old^connsOverload) {
			return
		}
	}
}

// A tally has the changes to a busy server's counts that one CPU has not yet settled (bpf/schedule/tally.h).
type tally uint64

func (t tally) slot() uint32 { return uint32(t >> 44) }

// difference returns the one that is stored from the given bit on.
func (t tally) difference(bit int) int64 { return int64(t>>bit&0xff) - 128 }

// countsOf returns a server's counts from its two shared words and its open tallies. A CPU that is
// just settling a tally can make them wrong by that tally.
func countsOf(conns, templates uint64, tallies []tally) ConnCounts {
	active := int64(int32(conns))
	inactive := (int64(conns) - active) << 1 >> 33
	persistent := int64(templates)
	for _, t := range tallies {
		active += t.difference(0)
		persistent += t.difference(16)
		inactive += t.difference(32)
	}

	return ConnCounts{uint32(max(active, 0)), uint32(max(inactive, 0)), uint32(max(persistent, 0))}
}

func (v *view) cpuBatches() []directorBatches { return v.batches.first(v.batches.len()) }

// connCounts returns the connections and templates of the server in the given row (slot) of the dests map.
func (v *view) connCounts(slot uint32) ConnCounts {
	var open []tally
	all := v.cpuBatches()
	for cpu := range all {
		rows := &all[cpu].Tallies
		if t := tally(atomic.LoadUint64(&rows[int(slot)%len(rows)])); t != 0 && t.slot() == slot {
			open = append(open, t)
		}
	}

	return countsOf(atomic.LoadUint64(&v.destConns.at(slot).Word), atomic.LoadUint64(v.destPersistent.at(slot)), open)
}

// evictedConnections returns how many closed connections were evicted to make room for new ones.
func evictedConnections(rooms *ebpf.Map, batches []directorBatches) (uint64, error) {
	var room directorRoom
	err := rooms.Lookup(uint32(0), &room)
	for cpu := range batches {
		room.Evicted += atomic.LoadUint64(&batches[cpu].Evicted)
	}
	return room.Evicted, err
}

// readEvictions is evictedConnections for maps that are not mapped into memory.
func readEvictions(rooms, batches *ebpf.Map) (uint64, error) {
	each, err := mapArray[directorBatches](batches)
	if err != nil {
		return 0, err
	}
	n, err := evictedConnections(rooms, each.elements)
	return n, errors.Join(err, each.close())
}
