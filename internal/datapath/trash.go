package datapath

import (
	"time"

	"golang.org/x/sys/unix"
)

// trashTime is how many seconds a deleted server without connections stays in the trash, as in ip_vs
// (IP_VS_DEST_TRASH_PERIOD).
const trashTime = 120

// A trashKey identifies a deleted server. It is restored from the trash only for the same service, address
// and port.
type trashKey struct {
	service directorServiceKey
	addr    directorAddr
	port    uint16
}

func trashKeyOf(d *directorDest) trashKey {
	return trashKey{
		service: directorServiceKey{Addr: d.Vaddr, Port: d.Vport, Protocol: d.Protocol, Family: d.Family},
		addr:    d.Addr,
		port:    d.Port,
	}
}

// trash indexes deleted servers that still hold their slots, so that adding one again restores it. The flags in the
// dests map are the source of truth.
type trash struct {
	slots    map[trashKey]uint32
	services map[uint32][]uint32 // slots by the service that they were deleted from
	order    []uint32            // slots, the longest deleted first
	queued   map[uint32]int      // how often a slot is in order: a server that is restored and deleted again is queued twice
}

func newTrash() trash {
	return trash{slots: map[trashKey]uint32{}, services: map[uint32][]uint32{}, queued: map[uint32]int{}}
}

func (t *trash) add(slot uint32, d *directorDest) {
	t.slots[trashKeyOf(d)] = slot
	t.services[d.Service] = append(t.services[d.Service], slot)
	t.queue(slot)
}

// queue appends a server's slot to the trash's queue, which is in order of deletion.
func (t *trash) queue(slot uint32) {
	t.order = append(t.order, slot)
	t.queued[slot]++
}

// dequeue removes the oldest entry from the queue of deleted servers, and returns its slot. The
// result "last" is false if the slot has a newer entry too, because its server was restored and
// deleted again.
func (t *trash) dequeue() (slot uint32, last bool) {
	slot = t.order[0]
	t.order = t.order[1:]
	t.queued[slot]--
	if t.queued[slot] > 0 {
		return slot, false
	}

	delete(t.queued, slot)
	return slot, true
}

func inTrash(d *directorDest) bool { return d.Flags&(destUsed|destAvailable) == destUsed }

// discard marks a real server as deleted and puts it into the trash, where it keeps its map row for its remaining
// connections and in case it is added again.
func (t *Table) discard(slot uint32) {
	d := t.dests.at(slot)
	d.Removed = monotonicSeconds()
	d.Flags = destUsed | d.Flags&destProbed
	t.trash.add(slot, d)
}

// detachTrash clears a deleted service's ID from the rows of its former servers that are still in the trash
// (deleted, but not yet freed).
func (t *Table) detachTrash(service uint32) {
	for _, slot := range t.trash.services[service] {
		if d := t.dests.at(slot); inTrash(d) && d.Service == service {
			d.Service = 0
		}
	}
	delete(t.trash.services, service)
}

// maxBusyChecks limits how many deleted servers that still have connections one call of emptyTrash examines.
const maxBusyChecks = 64

// emptyTrash frees the slots of servers that were deleted at least trashTime ago and have no connections
// left.
func (t *Table) emptyTrash() {
	now := monotonicSeconds()
	busy := 0
	for len(t.trash.order) > 0 && busy < maxBusyChecks {
		slot := t.trash.order[0]
		d := t.dests.at(slot)
		if t.trash.queued[slot] == 1 && inTrash(d) && now-d.Removed < trashTime {
			return // all later ones were deleted more recently
		}

		if _, last := t.trash.dequeue(); !last {
			continue
		}

		if inTrash(d) && t.isBusy(slot) {
			t.trash.queue(slot)
			busy++
			continue
		}

		t.freeTrashSlot(slot)
	}
}

// purgeTrash frees the slots of all deleted servers without connections, ignoring trashTime. It is for when no slot is
// free.
func (t *Table) purgeTrash() {
	for range len(t.trash.order) {
		slot, last := t.trash.dequeue()
		if !last {
			continue
		}

		if inTrash(t.dests.at(slot)) && t.isBusy(slot) {
			t.trash.queue(slot)
			continue
		}

		t.freeTrashSlot(slot)
	}
}

// freeTrashSlot frees the slot of a deleted server, unless the server was added again or a transaction is about to add
// it.
func (t *Table) freeTrashSlot(slot uint32) {
	d := t.dests.at(slot)
	if key := trashKeyOf(d); inTrash(d) && t.trash.slots[key] == slot {
		delete(t.trash.slots, key)
		*d = directorDest{}
		t.slots.free(slot, 1)
	}
}

// isBusy reports whether a server has connections or templates.
func (t *Table) isBusy(slot uint32) bool { return t.connCounts(slot) != ConnCounts{} }

// monotonicSeconds returns CLOCK_MONOTONIC in seconds, for the timestamps of deleted servers.
func monotonicSeconds() uint32 {
	var now unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_MONOTONIC, &now); err != nil {
		return 0
	}
	return uint32(time.Duration(now.Nano()) / time.Second)
}
