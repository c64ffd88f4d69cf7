package datapath

import (
	"errors"
	"iter"
	"math/bits"
	"sync/atomic"

	"github.com/cilium/ebpf"
)

// The connection table's entries are grouped into sets, and the sets into rows. Each set has one word, with a 7-bit tag
// for each of its entries. See bpf/table/set.h.
const (
	setEntries = 8
	rowSets    = 8
	rowEntries = rowSets * setEntries
	tagBits    = 7
	tagMask    = 1<<tagBits - 1
	eachTag    = (oneSpill - 1) / tagMask // the lowest bit of each
	oneSpill   = 1 << (setEntries * tagBits)
)

// sizeSets sizes the maps sets and used_rows to match the connection table.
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

// used yields the indexes of the connection table's occupied entries in ascending order, starting
// above the given index. It reads only the 7-bit tags that say which entries are occupied
// (bpf/table/set.h), not the entries themselves.
func (e entries) used(after uint32) iter.Seq[uint32] {
	return func(yield func(uint32) bool) {
		for row := after / rowEntries; row*rowEntries < e.capacity(); row++ {
			for used := e.usedIn(row); used != 0; used &= used - 1 {
				if i := row*rowEntries + uint32(bits.TrailingZeros64(used)) + 1; i > after && !yield(i) {
					return
				}
			}
		}
	}
}

func (e entries) isUsed(row uint32) bool {
	return atomic.LoadUint64(e.usedRows.at(row/64))>>(row%64)&1 != 0
}

// usedIn returns a bitmap of the occupied entries in one row of the connection table. A row is 64 consecutive entries.
func (e entries) usedIn(row uint32) (used uint64) {
	if !e.isUsed(row) {
		return 0
	}

	sets := e.sets.elements[row*rowSets:]
	for n := range min(rowSets, len(sets)) {
		used |= usedTags(atomic.LoadUint64(&sets[n])) << (n * setEntries)
	}

	return used
}

// usedTags returns a bitmap of the occupied entries in a set, a group of eight entries of the connection table. word
// holds a 7-bit tag for each entry, which is 0 if the entry is free.
func usedTags(word uint64) uint64 {
	const low = eachTag * (tagMask >> 1)
	x := ((word&low + low) | word) >> (tagBits - 1) & eachTag // bits 0, 7, 14 and so on
	x = (x | x>>6) & (3 | 3<<14 | 3<<28 | 3<<42)
	x = (x | x>>12) & (15 | 15<<28)
	return (x | x>>24) & 0xff
}

// inheritEntries initializes the map "sets", which has a tag for each entry of the connection
// table, in an upgrade from a version without that map. It tags every entry as inherited. The BPF
// timer later retags each as free or in use (bpf/table/inherit.h).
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
