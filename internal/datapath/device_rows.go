package datapath

import (
	"iter"
	"sync/atomic"

	"github.com/cilium/ebpf"
)

// Flags of a device: DEVICE_* in bpf/maps/types.h.
const (
	deviceTX       = 0x1
	deviceTakes    = 0x4
	deviceHasPorts = 0x8
	devicePaused   = 0x300 // the programs set and clear these
)

// How an interface finds its row: see bpf/forward/device.h.
const (
	maxDevices     = 8192
	lowRows        = 63
	hashedTries    = 32
	firstHashedRow = 256
)

// deviceRows holds the rows of the map "devices" that are in use, by their numbers.
type deviceRows map[uint32]directorDevice

// readDevices returns the rows in use, without the flags that the programs own.
func readDevices(devices *ebpf.Map) (deviceRows, error) {
	all, err := mapArray[directorDevice](devices)
	if err != nil {
		return nil, err
	}

	rows := deviceRows{}
	for row := range all.elements {
		if d := &all.elements[row]; d.Ifindex != 0 {
			rows[uint32(row)] = directorDevice{
				Ifindex: d.Ifindex,
				Flags:   d.Flags &^ devicePaused,
				Mac:     d.Mac,
				Mtu:     d.Mtu,
			}
		}
	}
	return rows, all.close()
}

// candidateRows returns the rows that an interface may have, in the order in which the programs try them.
func candidateRows(index uint32) iter.Seq[uint32] {
	return func(yield func(uint32) bool) {
		for row := uint32(1); row <= lowRows; row++ {
			if !yield(row) {
				return
			}
		}

		for try := range uint64(hashedTries) {
			hash := mix(mix(0, uint64(index)), try)
			if !yield(firstHashedRow + uint32(hash%(maxDevices-firstHashedRow))) {
				return
			}
		}
	}
}

// mix is the hash function of bpf/table/entry.h.
func mix(hash, value uint64) uint64 {
	hash = (hash ^ value) * 0x9e3779b97f4a7c15
	return hash ^ hash>>32
}

// reserve assigns an interface the row that the programs would pick. If none is free, they count what they must drop.
func (rows deviceRows) reserve(index uint32) {
	for row := range candidateRows(index) {
		if _, taken := rows[row]; !taken {
			rows[row] = directorDevice{Ifindex: index}
			return
		}
	}
}

// storeDevice writes a row field by field, because the programs write it too. The zero value frees the row.
func storeDevice(row *directorDevice, d directorDevice) {
	owner := atomic.LoadUint32(&row.Ifindex)
	if owner == 0 && !atomic.CompareAndSwapUint32(&row.Ifindex, 0, d.Ifindex) {
		return // a packet has just taken the row; the next survey sorts that out
	}
	if owner != 0 && d.Ifindex != 0 && owner != d.Ifindex {
		return
	}

	atomic.StoreUint64(&row.Mac, d.Mac)
	atomic.StoreUint32(&row.Mtu, d.Mtu)
	if d.Ifindex == 0 {
		atomic.StoreUint32(&row.Flags, 0)
		atomic.StoreUint32(&row.Ifindex, 0)
		return
	}

	atomic.AndUint32(&row.Flags, d.Flags|devicePaused)
	atomic.OrUint32(&row.Flags, d.Flags)
}
