package datapath

import (
	"net/netip"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/lvs/schedule"
)

// commit applies a transaction. It writes the new data where no program sees it, activates it with a single write, and
// then cleans up the old data. If it fails before that write, nothing has changed.
func (t *Table) commit(tx *transaction) error {
	if t.growErr != nil {
		return t.growErr
	}
	defer t.invalidateLanes()
	var changed []*stagedService
	for _, s := range tx.touched {
		if s.changed && (s.exists || s.stored != nil) {
			changed = append(changed, s)
		}
	}
	if len(changed) > 0 {
		old := t.epoch()
		if err := t.prepare(changed); err != nil {
			t.chunks = nil // the next change calls loadState again
			return err
		}
		if err := t.publish(changed); err != nil {
			t.chunks = nil
			return err
		}
		t.invalidateLanes() // before a server goes that a cached service still lists
		t.reached("in force")
		if err := t.finishCommit(tx, changed, old); err != nil {
			t.chunks = nil
			return err
		}
	}
	t.release(tx)
	t.setTimeouts(tx.timeouts)
	t.setTunes(tx.tunes)
	t.updateNeighbors(tx, changed)
	return nil
}

// reached calls a test's callback, if there is one, when a commit has reached the named step. The test can stop it there.
func (t *Table) reached(step string) {
	if t.stop != nil {
		t.stop(step)
	}
}

// prepare writes the changed services' new server lists and server rows to the maps, without activating them.
func (t *Table) prepare(changed []*stagedService) error {
	if err := t.prepareFullNAT(changed); err != nil {
		return err
	}
	for _, s := range changed {
		if !s.exists || !s.relist {
			continue
		}
		if err := t.growFor(s); err != nil {
			return err
		}
		if s.stored == nil && t.chunks.available < spareChunks {
			return lvs.ErrMemory
		}
		if isECMP(s.desired) {
			s.sortServers()
		}
		var err error
		if s.desired.Block, err = t.writeBlock(t.serverListOf(s).words()); err != nil {
			return err
		}
		t.reached("block written")
		for i, server := range s.list {
			t.prepareServer(s, server, i)
		}
		t.reached("rows written")
		t.markDirty(s.desired.Id)
	}
	t.addUses(changed)
	return t.addVirtuals(changed)
}

func (t *Table) serverListOf(s *stagedService) serverList {
	v := serverList{scheduler: schedulerName(s.desired.Scheduler), weights: s.weights(), fresh: s.cursor.fresh, ecmp: isECMP(s.desired)}
	for _, server := range s.list {
		v.slots = append(v.slots, server.slot)
		v.limits = v.limits || server.dest.Upper != 0
		v.bypassed = v.bypassed || s.bypassesSynProxy(&server.dest)
		v.binds = v.binds || v.ecmp && lvs.Forwarding(server.dest.Forwarding) == lvs.FullNAT
	}
	v.unhashed = s.unhashed()
	var stored uint64
	if s.stored != nil {
		stored = t.cursor(s.stored.Block)
	}
	v.cursor = s.cursor.cursor(v.scheduler, stored)
	if v.scheduler == "mh" {
		v.maglev = s.maglev()
	}
	return v
}

// maglev builds the service's lookup table for the mh scheduler.
func (s *stagedService) maglev() *schedule.MaglevTable {
	servers := make([]schedule.Server, 0, len(s.list))
	for _, server := range s.list {
		d := &server.dest
		addr := addrPort(d.Addr, d.Port, d.RipFamily)
		weight := d.LastWeight
		if isECMP(s.desired) || s.isUnhashed(d) {
			weight = d.Weight // a director that has started later knows no earlier weight
		}
		servers = append(servers, schedule.Server{Addr: addr, LastWeight: int32(weight)})
	}
	return schedule.NewMaglevTable(servers, lvs.Family(s.key.Family))
}

// prepareServer writes the row of a new server. For a server that is in use, it only stages the new values in the row's
// Next field.
func (t *Table) prepareServer(s *stagedService, server *stagedServer, position int) {
	row := t.dests.at(server.slot)
	switch {
	case !server.stored:
		server.dest.Group = t.group(s.desired.Block, position)
		server.dest.inheritTimeouts(s.desired)
		server.dest.inheritQuickProbe(s.desired)
		server.dest.inheritECMP(s.desired)
		t.writeRow(server)
		if server.zero {
			t.zeroDest(server)
		}
	case server.changed:
		row.setSource(server.dest.Source) // before the tunnel itself
		setNext(row, &server.dest, s.desired.Block, server.zero)
	}
}

// writeRow writes a real server's row in the dests map. A deleted server that is added again while its old row still
// exists (in the trash) keeps its cached next hop, because the BPF programs own that field.
func (t *Table) writeRow(server *stagedServer) {
	row, to := t.dests.at(server.slot), server.dest
	if server.trashed {
		to.Hop = row.Hop
	}
	t.updateOverload(server.slot, to.Upper, to.Lower)
	to.Next.Block = 0
	if c := t.control.at(0); server.slot > c.LastDest {
		c.LastDest = server.slot // before the row: nothing looks for servers past LastDest
	}
	*row = to
}

// publish activates the changes with one atomic write. A single service is updated in place. For several, it writes all
// services again under the next epoch, a version number in their map keys, and then makes that epoch the current one.
func (t *Table) publish(changed []*stagedService) error {
	epoch := t.epoch()
	if len(changed) == 1 {
		s := changed[0]
		if !s.exists {
			return t.deleteServices([]directorServiceKey{storedKey(s.key, epoch)})
		}
		if err := t.maps.Services.Put(storedKey(s.key, epoch), s.desired); err != nil {
			return serviceError(err)
		}
		return nil
	}
	next := make(map[directorServiceKey]directorService, len(t.stored)+len(changed))
	for key, s := range t.stored {
		next[key] = s
	}
	for _, s := range changed {
		delete(next, s.key)
		if s.exists {
			next[s.key] = s.desired
		}
	}
	if err := t.putServices(next, epoch+1); err != nil {
		return err
	}
	t.storeEpoch(epoch + 1)
	return nil
}

// finishCommit is the last step of a commit, after the services' new server lists have become active. It updates the real
// servers' rows in the dests map to match those lists, and frees the old data.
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
	added, gone := map[netip.Addr]bool{}, map[netip.Addr]bool{}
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
