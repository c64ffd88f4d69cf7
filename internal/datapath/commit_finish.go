package datapath

import (
	"net/netip"

	"github.com/drover-lvs/drover/internal/lvs"
)

// finishCommit is the last step of a commit, after the services' new server lists have become
// active. It updates the real servers' rows in the dests map to match those lists, and frees the
// old data.
func (t *Table) finishCommit(tx *transaction, changed []*stagedService, old uint32) error {
	for _, s := range changed {
		if s.exists {
			t.updateServerRows(s)
		}
	}

	t.reached("rows settled")

	for _, server := range tx.deleted {
		if !server.stored && !server.trashed {
			continue
		}

		t.dests.at(server.slot).Service = server.dest.Service
		if server.zero {
			t.zeroDest(server)
		}

		t.discard(server.slot)
	}

	for _, id := range tx.ids {
		t.detachTrash(id)
	}

	t.reached("servers discarded")

	if t.epoch() != old {
		keys := make([]directorServiceKey, 0, len(t.stored))
		for key := range t.stored {
			keys = append(keys, storedKey(key, old))
		}

		if err := t.deleteServices(keys); err != nil {
			return err
		}

		t.reached("old services deleted")
	}

	if err := t.removeVirtuals(changed); err != nil {
		return err
	}

	for _, s := range changed {
		if s.stored != nil && (!s.exists || s.relist) {
			t.chunks.free(s.stored.Block, t.head(s.stored.Block).Chunks)
		}

		delete(t.stored, s.key)
		if s.exists {
			t.stored[s.key] = s.desired
		}
	}

	t.reconcileUses()
	t.reconcileLocal()
	return nil
}

func (t *Table) updateServerRows(s *stagedService) {
	for i, server := range s.list {
		if !server.stored {
			continue
		}

		row := t.dests.at(server.slot)
		row.inheritTimeouts(s.desired)

		if server.zero {
			t.zeroDest(server)
		}
		if s.relist {
			row.Group = t.group(s.desired.Block, i)
		}

		if row.Next.Block != 0 {
			t.updateOverload(server.slot, row.Next.Upper, row.Next.Lower)
			applyNext(row)
			clearNext(row)
		}

		row.inheritQuickProbe(s.desired)
		row.inheritECMP(s.desired)
	}

	if s.relist {
		t.markDirty(s.desired.Id) // a program may have scanned the old list meanwhile
	}
}

// release frees the service IDs and server slots that the transaction no longer needs. If the transaction took a server
// out of the trash (the recently deleted servers) and then deleted it again, the server goes back there.
func (t *Table) release(tx *transaction) {
	for _, id := range tx.ids {
		t.ids.free(id, 1)
	}

	for key, server := range tx.deleted {
		_, found := t.trash.slots[key]
		switch {
		case server.trashed && !found: // no service changed: it never left the trash
			t.trash.add(server.slot, t.dests.at(server.slot))
		case !server.stored && !server.trashed:
			t.slots.free(server.slot, 1)
		}
	}
}

// updateNeighbors tells the kernel to keep the next hops of new servers resolved, and to stop for deleted servers.
func (t *Table) updateNeighbors(tx *transaction, changed []*stagedService) {
	added := map[netip.Addr]bool{}
	gone := map[netip.Addr]bool{}

	for _, s := range changed {
		for _, server := range s.list {
			if server.added {
				added[server.dest.address()] = true
			}
		}
	}

	for _, server := range tx.deleted {
		if server.stored {
			gone[server.dest.address()] = true
		}
	}

	if len(added)+len(gone) > 0 {
		t.network.ServersChanged(added, gone, t.addresses)
	}
}

// setTimeouts applies the non-zero timeouts. Table.SetTimeouts has validated them.
func (t *Table) setTimeouts(to lvs.Timeouts) {
	for _, change := range timeoutChanges(t.control.at(0), to) {
		change.apply()
	}
}
