package datapath

import (
	"errors"
	"iter"
	"math/bits"
	"sync/atomic"

	"github.com/cilium/ebpf"
)

// The layout of the sets, as in bpf/set.h.
const (
	setEntries = 8
	rowEntries = 8 * setEntries
	tagBits    = 7
	tagMask    = 1<<tagBits - 1
	oneSpill   = 1 << (setEntries * tagBits)
)

// sizeSets makes the sets as large as the connection table needs them.
func sizeSets(spec *ebpf.CollectionSpec) {
	last := spec.Maps[directorMapConns].MaxEntries - 2 // counted from 0
	spec.Maps[directorMapSets].MaxEntries = last/setEntries + 1
	spec.Maps[directorMapUsedRows].MaxEntries = last/rowEntries/64 + 1
}

// entries is the connection table, mapped into memory.
type entries struct {
	*array[directorConn]
	sets, usedRows *array[uint64]
}

func mapEntries(maps *directorMaps) (entries, error) {
	conns, connsErr := mapArray[directorConn](maps.Conns)
	sets, setsErr := mapArray[uint64](maps.Sets)
	usedRows, rowsErr := mapArray[uint64](maps.UsedRows)
	e := entries{conns, sets, usedRows}
	if err := errors.Join(connsErr, setsErr, rowsErr); err != nil {
		return entries{}, errors.Join(err, e.close())
	}
	return e, nil
}

func (e entries) close() error {
	return errors.Join(e.array.close(), e.sets.close(), e.usedRows.close())
}

func (e entries) capacity() uint32 { return uint32(len(e.elements) - 1) }

// used yields the indexes above after whose entries are not free, in order. It reads no entry.
func (e entries) used(after uint32) iter.Seq[uint32] {
	return func(yield func(uint32) bool) {
		for i := after; i < e.capacity(); { // the next index is i+1
			row := i / rowEntries
			if ahead := atomic.LoadUint64(e.usedRows.at(row/64)) >> (row % 64); ahead&1 == 0 {
				i = (row + min(uint32(bits.TrailingZeros64(ahead)), 64-row%64)) * rowEntries
				continue
			}
			tags := atomic.LoadUint64(e.sets.at(i/setEntries)) % oneSpill >> (i % setEntries * tagBits)
			if tags == 0 {
				i += setEntries - i%setEntries
				continue
			}
			i += uint32(bits.TrailingZeros64(tags))/tagBits + 1
			if !yield(i) {
				return
			}
		}
	}
}

// inheritEntries prepares new sets for the table of a version that had none. The timer does the rest (bpf/inherit.h).
func inheritEntries(maps *directorMaps) error {
	e, err := mapEntries(maps)
	if err != nil {
		return err
	}
	for i := range e.capacity() {
		*e.sets.at(i / setEntries) |= oneSpill | uint64(directorTagTAG_INHERITED)<<(i%setEntries*tagBits)
		*e.usedRows.at(i / rowEntries / 64) |= 1 << (i / rowEntries % 64)
	}
	room := directorRoom{Inherited: e.capacity(), Unsettled: maps.Sets.MaxEntries()}
	return errors.Join(maps.Rooms.Put(uint32(0), room), e.close())
}

// evictedConnections counts the closed connections that gave way to new ones.
func evictedConnections(rooms *ebpf.Map) (uint64, error) {
	var room directorRoom
	err := rooms.Lookup(uint32(0), &room)
	return room.Evicted, err
}
