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

// trash indexes the deleted servers that still hold their slots, so that adding a server again restores it. The flags
// in the dests map are the source of truth.
type trash struct {
	slots    map[trashKey]uint32
	services map[uint32][]uint32 // slots, by the ID of the service that they were deleted from
	order    []uint32            // the queue of slots, the earliest deletion first

	// queued counts each slot's entries in the queue. A server that is restored and deleted again has two.
	queued map[uint32]int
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

// inTrash reports whether a row belongs to a deleted server.
func inTrash(d *directorDest) bool { return d.Flags&(destUsed|destAvailable) == destUsed }

// moveToTrash marks a real server as deleted and puts it into the trash, where it keeps its map row for its remaining
// connections and in case it is added again.
func (t *Table) moveToTrash(slot uint32) {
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

// maxRequeued limits how many deleted servers that still have connections one call of expireTrash examines.
const maxRequeued = 64

// expireTrash frees the slots of servers that were deleted at least trashTime ago and have no connections left.
func (t *Table) expireTrash() {
	now := monotonicSeconds()

	for requeued := 0; len(t.trash.order) > 0 && requeued < maxRequeued; {
		slot := t.trash.order[0]
		d := t.dests.at(slot)

		// The row's time of deletion belongs to this entry of the queue only if the slot has no newer entry.
		isCurrent := t.trash.queued[slot] == 1 && inTrash(d)
		if isCurrent && now-d.Removed < trashTime {
			return // the servers behind it were deleted later
		}

		if stays := t.freeOldestTrash(); stays {
			requeued++
		}
	}
}

// purgeTrash frees the slots of all deleted servers without connections, ignoring trashTime. It is for when no slot is
// free.
func (t *Table) purgeTrash() {
	for range len(t.trash.order) {
		t.freeOldestTrash()
	}
}

// freeOldestTrash takes the first server off the trash's queue, and frees its slot. A server that still has
// connections goes to the end of the queue instead.
func (t *Table) freeOldestTrash() (requeued bool) {
	slot, last := t.trash.dequeue()
	if !last {
		return false
	}

	if inTrash(t.dests.at(slot)) && t.hasConnections(slot) {
		t.trash.queue(slot)
		return true
	}

	t.freeTrashSlot(slot)
	return false
}

// freeTrashSlot frees the slot of a deleted server, unless the server was added again or a transaction is about to add
// it.
func (t *Table) freeTrashSlot(slot uint32) {
	d := t.dests.at(slot)
	key := trashKeyOf(d)
	if !inTrash(d) || t.trash.slots[key] != slot {
		return
	}

	delete(t.trash.slots, key)
	*d = directorDest{}
	t.slots.free(slot, 1)
}

// hasConnections reports whether a server has connections or templates.
func (t *Table) hasConnections(slot uint32) bool { return t.connCounts(slot) != ConnCounts{} }

// monotonicSeconds returns CLOCK_MONOTONIC in seconds, for the timestamps of deleted servers.
func monotonicSeconds() uint32 {
	var now unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_MONOTONIC, &now); err != nil {
		return 0
	}
	return uint32(time.Duration(now.Nano()) / time.Second)
}
