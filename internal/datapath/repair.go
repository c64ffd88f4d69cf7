package datapath

import (
	"cmp"
	"maps"
	"slices"
	"sync/atomic"
)

// loadState reads the maps, once per Table, to learn which services exist and which IDs, slots and chunks are free. It
// also completes or rolls back what a killed command left half done. The active services and their server lists are
// the source of truth.
func (t *Table) loadState() error {
	if t.stateLoaded() {
		return nil
	}

	chunks := newAllocator(t.maps.Blocks.MaxEntries())
	slots := newAllocator(t.maps.Dests.MaxEntries())
	ids := newAllocator(t.maps.DirtyGroups.MaxEntries())
	for _, a := range []*allocator{chunks, slots, ids} {
		a.mark(0, 1) // 0 is reserved
	}

	if err := t.readStored(); err != nil {
		return err
	}

	listed := newBitset(t.maps.Dests.MaxEntries())
	for _, s := range t.stored {
		ids.mark(s.Id, 1)
		chunks.mark(s.Block, t.head(s.Block).Chunks)
		t.created = max(t.created, s.Created)

		if err := t.repairServers(s, listed); err != nil {
			return err
		}
	}

	t.repairTrash(listed, slots, ids)
	if err := t.repairVirtuals(); err != nil {
		return err
	}

	// The host's addresses and routes may have changed since the last command.
	t.network.Prefetch(slices.Collect(maps.Keys(t.addresses())))
	t.refreshSources()
	t.refreshLocal()

	t.reconcileUses()

	// Allocation goes on where the last command stopped, because a program may still read a block that it freed.
	chunks.next = t.control.at(0).NextChunk

	t.chunks = chunks
	t.slots = slots
	t.ids = ids
	return nil
}

// stateLoaded reports whether the Table's allocators and indexes are valid.
func (t *Table) stateLoaded() bool { return t.chunks != nil }

// invalidateState makes the next change call loadState again.
func (t *Table) invalidateState() { t.chunks = nil }

// readStored reads the active services into the Table's cache. It deletes the entries of all other epochs, which a
// killed command left behind.
func (t *Table) readStored() error {
	epoch := t.epoch()
	t.stored = map[directorServiceKey]directorService{}
	t.vips = map[directorAddr]uint32{}

	var stale []directorServiceKey
	err := t.eachService(func(key directorServiceKey, s *directorService) {
		if key.Epoch != epoch {
			stale = append(stale, key)
			return
		}

		t.stored[storedKey(key, 0)] = *s
		if !key.isMark() {
			t.vips[key.Addr]++
		}
	})
	if err != nil {
		return err
	}

	return t.deleteServices(stale)
}

// storedService returns a service as last committed. It uses the Table's cache once loadState has filled
// that, and the BPF map before.
func (t *Table) storedService(key directorServiceKey) (s directorService, found bool, err error) {
	if !t.stateLoaded() {
		return t.lookUp(key)
	}
	s, found = t.stored[key]
	return s, found, nil
}

// repairServers makes the rows of a service's servers match its active list, as the end of a commit does. It adds the
// servers' slots to listed.
func (t *Table) repairServers(s directorService, listed bitset) error {
	for i, e := range t.list(s.Block) {
		slot := e.slot()
		listed.add(slot)

		// Settings that were staged for the active list are committed. Any other list never became active.
		row := t.dests.at(slot)
		if row.Next.Block == s.Block {
			if err := t.applyCommitted(slot); err != nil {
				return err
			}
		}
		clearNext(row)

		row.inheritTimeouts(s)
		row.inheritQuickProbe(s)
		row.inheritECMP(s)
		row.Group = t.group(s.Block, i)
	}

	t.markDirty(s.Id)
	return nil
}

// applyCommitted applies the settings that a killed command has staged and committed for a server.
func (t *Table) applyCommitted(slot uint32) error {
	row := t.dests.at(slot)

	if row.Next.Zero != 0 {
		base, err := t.sumDest(slot)
		if err != nil {
			return err
		}
		t.zeroDest(&stagedServer{slot: slot, base: base})
	}

	t.updateOverload(slot, row.Next.Upper, row.Next.Lower)
	applyNext(row)
	return nil
}

// repairTrash marks the slots in use, and rebuilds the trash from the servers that are in no list.
func (t *Table) repairTrash(listed bitset, slots, ids *allocator) {
	t.trash = newTrash()

	rows := t.servers()
	for slot := range uint32(len(rows)) {
		d := &rows[slot]
		if d.Flags&destUsed == 0 {
			continue
		}

		slots.mark(slot, 1)
		if listed.has(slot) {
			continue
		}

		clearNext(d)
		if !ids.taken.has(d.Service) {
			d.Service = 0
		}

		if inTrash(d) {
			t.trash.add(slot, d)
		} else {
			// A killed command has deleted the server, or never activated the list that it added the server to.
			t.moveToTrash(slot)
		}
	}

	slices.SortFunc(t.trash.order, func(a, b uint32) int {
		return cmp.Compare(t.dests.at(a).Removed, t.dests.at(b).Removed)
	})
}

// markDirty makes a service's scheduler rescan all of its servers.
func (t *Table) markDirty(service uint32) { atomic.StoreUint64(t.dirty.at(service), ^uint64(0)) }
