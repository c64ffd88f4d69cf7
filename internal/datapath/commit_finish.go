package datapath

import (
	"net/netip"

	"github.com/drover-lvs/drover/internal/lvs"
)

// finishCommit runs when the new server lists are active. It updates the servers' rows to match those lists, and frees
// the old data. If the command is killed meanwhile, loadState does the rest for the next command.
func (t *Table) finishCommit(tx *transaction, changed []*stagedService, oldEpoch uint32) error {
	for _, s := range changed {
		if s.exists {
			t.updateServerRows(s)
		}
	}
	t.reached("rows updated")

	t.trashDeletedServers(tx)
	t.reached("servers discarded")

	if t.epoch() != oldEpoch {
		if err := t.deleteEpoch(oldEpoch); err != nil {
			return err
		}
		t.reached("old services deleted")
	}

	if err := t.removeVirtuals(changed); err != nil {
		return err
	}

	for _, s := range changed {
		leavesBlock := s.stored != nil && (!s.exists || s.listChanged)
		if leavesBlock {
			t.chunks.free(s.stored.Block, t.head(s.stored.Block).Chunks)
		}
	}

	applyChanges(t.stored, changed)
	t.reconcileUses()
	t.reconcileLocal()
	return nil
}

// trashDeletedServers moves the servers that a transaction has deleted to the trash.
func (t *Table) trashDeletedServers(tx *transaction) {
	for _, server := range tx.deleted {
		if !server.hadRow() {
			continue
		}

		t.dests.at(server.slot).Service = server.dest.Service
		if server.zero {
			t.zeroDest(server)
		}
		t.moveToTrash(server.slot)
	}

	// A later service may get a deleted service's ID, so no row may keep that ID.
	for _, id := range tx.deletedIDs {
		t.detachTrash(id)
	}
}

// deleteEpoch deletes the services of the epoch that a commit has left. t.stored must still list those services.
func (t *Table) deleteEpoch(epoch uint32) error {
	keys := make([]directorServiceKey, 0, len(t.stored))
	for key := range t.stored {
		keys = append(keys, storedKey(key, epoch))
	}

	return t.deleteServices(keys)
}

// updateServerRows applies the staged settings to the rows of a service's servers that were in use before the commit.
func (t *Table) updateServerRows(s *stagedService) {
	for i, server := range s.list {
		if !server.stored {
			continue // prepareServer has written the whole row
		}

		row := t.dests.at(server.slot)
		row.inheritTimeouts(s.desired)
		if server.zero {
			t.zeroDest(server)
		}
		if s.listChanged {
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

	// A program may have scanned the old list since prepareList marked the service.
	if s.listChanged {
		t.markDirty(s.desired.Id)
	}
}

// release frees the service IDs and server slots that the transaction no longer needs.
func (t *Table) release(tx *transaction) {
	for _, id := range tx.deletedIDs {
		t.ids.free(id, 1)
	}

	for key, server := range tx.deleted {
		_, indexed := t.trash.slots[key]

		switch {
		case server.trashed && !indexed:
			// The server was added and deleted again, and no service changed. So its row never left the trash, but
			// takeSlot has removed it from the index.
			t.trash.add(server.slot, t.dests.at(server.slot))

		case !server.hadRow():
			t.slots.free(server.slot, 1)
		}
	}
}

// updateNeighbors makes the kernel keep the next hops of new servers resolved, and stop for deleted servers.
func (t *Table) updateNeighbors(tx *transaction, changed []*stagedService) {
	added := map[netip.Addr]bool{}
	for _, s := range changed {
		for _, server := range s.list {
			if server.added {
				added[server.dest.address()] = true
			}
		}
	}

	deleted := map[netip.Addr]bool{}
	for _, server := range tx.deleted {
		if server.stored {
			deleted[server.dest.address()] = true
		}
	}

	if len(added) > 0 || len(deleted) > 0 {
		t.network.ServersChanged(added, deleted, t.addresses)
	}
}

// setTimeouts applies the non-zero timeouts. Table.SetTimeouts has validated them.
func (t *Table) setTimeouts(to lvs.Timeouts) {
	for _, change := range timeoutChanges(t.control.at(0), to) {
		change.apply()
	}
}
