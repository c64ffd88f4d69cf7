package datapath

import (
	"cmp"
	"maps"
	"slices"
	"sync/atomic"
)

// loadState reads the BPF maps, once per Table, to learn which services exist and which IDs, server
// rows and list memory are free. It also completes or rolls back what a killed command left half
// done. The active services and their server lists are the source of truth.
func (t *Table) loadState() error {
	if t.chunks != nil {
		return nil
	}

	chunks := newAllocator(t.maps.Blocks.MaxEntries())
	slots := newAllocator(t.maps.Dests.MaxEntries())
	ids := newAllocator(t.maps.DirtyGroups.MaxEntries())
	for _, r := range []*allocator{chunks, slots, ids} {
		r.mark(0, 1) // 0 is reserved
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

	t.network.Prefetch(slices.Collect(maps.Keys(t.addresses())))
	t.refreshSources()
	t.refreshLocal()
	t.reconcileUses()
	chunks.next = t.control.at(0).NextChunk
	t.chunks = chunks
	t.slots = slots
	t.ids = ids

	return nil
}

// readStored reads the active services into the Table's cache. Each service's map key holds an
// epoch, the version of the service table. It deletes entries of any epoch but the current one,
// which a killed command left behind.
func (t *Table) readStored() error {
	epoch := t.epoch()
	var stale []directorServiceKey
	t.stored = map[directorServiceKey]directorService{}
	t.vips = map[directorAddr]uint32{}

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
	if t.chunks == nil {
		return t.lookUp(key)
	}
	s, found = t.stored[key]
	return s, found, nil
}

// repairServers finishes a commit for one service: it applies the pending settings in the map row
// of each of its real servers. A killed command may have activated the service's new server list
// without doing so. It also adds each row's index to the set "listed".
func (t *Table) repairServers(s directorService, listed bitset) error {
	for i, e := range t.list(s.Block) {
		row := t.dests.at(e.slot())
		listed.add(e.slot())

		if row.Next.Block == s.Block {
			if row.Next.Zero != 0 {
				base, err := t.sumDest(e.slot())
				if err != nil {
					return err
				}
				t.zeroDest(&stagedServer{slot: e.slot(), base: base})
			}

			t.updateOverload(e.slot(), row.Next.Upper, row.Next.Lower)
			applyNext(row)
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

// repairTrash rebuilds the index of deleted servers. It also discards servers that are in no list, because a killed
// command deleted their service or never activated their list.
func (t *Table) repairTrash(listed bitset, slots, ids *allocator) {
	t.trash = newTrash()
	rows := t.servers()
	for i := range rows {
		d := &rows[i]
		if d.Flags&destUsed == 0 {
			continue
		}

		slots.mark(uint32(i), 1)
		if listed.has(uint32(i)) {
			continue
		}

		clearNext(d)
		if !ids.taken.has(d.Service) {
			d.Service = 0
		}

		if d.Flags&destAvailable == 0 {
			t.trash.add(uint32(i), d)
		} else {
			t.discard(uint32(i))
		}
	}

	slices.SortFunc(t.trash.order, func(a, b uint32) int {
		return cmp.Compare(t.dests.at(a).Removed, t.dests.at(b).Removed)
	})
}

// markDirty makes a service's scheduler rescan all of its servers.
func (t *Table) markDirty(service uint32) { atomic.StoreUint64(t.dirty.at(service), ^uint64(0)) }
