package datapath

import (
	"cmp"
	"fmt"
	"unsafe"

	"github.com/cilium/ebpf"

	"github.com/drover-lvs/drover/internal/lvs"
)

// perCPU returns one row of a per-CPU map, with a value for each CPU. The size of T must be a multiple of 8. It casts
// the raw bytes, because listings read every server's row and decoding by reflection takes longer than the system call.
func perCPU[T any](m *ebpf.Map, row uint32) ([]T, error) {
	raw, err := m.LookupBytes(&row)
	if raw == nil {
		return nil, fmt.Errorf("read counters: %w", cmp.Or(err, ebpf.ErrKeyNotExist))
	}
	first := (*T)(unsafe.Pointer(&raw[0]))
	return unsafe.Slice(first, uintptr(len(raw))/unsafe.Sizeof(*first)), nil
}

// sum adds up one row of a per-CPU counters map.
func sum(m *ebpf.Map, row uint32) (total directorStats, err error) {
	each, err := perCPU[directorStats](m, row)
	for _, s := range each {
		total = total.plus(s)
	}
	return total, err
}

// sumDest returns a server's counters: the sum of the packets that took the programs' full path, and the packets that
// took the short path through the per-CPU forwarding caches.
func (t *Table) sumDest(slot uint32) (directorStats, error) {
	full, err := t.sumFullPath(slot)
	if err != nil {
		return full, err
	}
	short, err := laneStats(t.maps.Lanes, slot)
	return full.plus(short), err
}

func (t *Table) sumFullPath(slot uint32) (directorStats, error) {
	if slot >= t.maps.DestStats.MaxEntries() {
		return sum(t.maps.MoreStats, slot)
	}
	return sum(t.maps.DestStats, slot)
}

// plus returns the sum of two sets of counters. Like minus it wraps modulo 2^64, so either set may stand for negative
// numbers. A service's correction for added and deleted servers (Carried) relies on that.
func (s directorStats) plus(o directorStats) directorStats {
	return directorStats{
		Conns:      s.Conns + o.Conns,
		InPackets:  s.InPackets + o.InPackets,
		OutPackets: s.OutPackets + o.OutPackets,
		InBytes:    s.InBytes + o.InBytes,
		OutBytes:   s.OutBytes + o.OutBytes,
	}
}

func (s directorStats) minus(o directorStats) directorStats {
	return directorStats{
		Conns:      s.Conns - o.Conns,
		InPackets:  s.InPackets - o.InPackets,
		OutPackets: s.OutPackets - o.OutPackets,
		InBytes:    s.InBytes - o.InBytes,
		OutBytes:   s.OutBytes - o.OutBytes,
	}
}

// rateShift is the number of fractional bits in a stored rate: RATE_SHIFT in bpf/maps/types.h.
const rateShift = 10

// rate converts fixed-point rate estimates to the rounded integers that ipvsadm prints.
func (s directorStats) rate() lvs.Rate {
	round := func(v uint64) uint64 { return (v + 1<<(rateShift-1)) >> rateShift }
	return lvs.Rate{
		CPS:    round(s.Conns),
		InPPS:  round(s.InPackets),
		OutPPS: round(s.OutPackets),
		InBPS:  round(s.InBytes),
		OutBPS: round(s.OutBytes),
	}
}

func (s directorStats) public() lvs.Stats {
	return lvs.Stats{
		Conns:    s.Conns,
		InPkts:   s.InPackets,
		OutPkts:  s.OutPackets,
		InBytes:  s.InBytes,
		OutBytes: s.OutBytes,
	}
}

// zeroDest resets a server's visible counters and rates. The raw counters keep running, so it stores a reading of them
// (server.base) as the offset that readers subtract.
func (t *Table) zeroDest(server *stagedServer) {
	t.destRates.at(server.slot).Average = directorStats{}
	*t.destZero.at(server.slot) = server.base
}
