package datapath

import (
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/lvs/schedule"
)

// prepareCommit writes the changed services' new server lists and server rows to the maps, without activating them.
func (t *Table) prepareCommit(changed []*stagedService) error {
	if err := t.prepareFullNAT(changed); err != nil {
		return err
	}

	for _, s := range changed {
		if !s.exists || !s.listChanged {
			continue
		}
		if err := t.prepareList(s); err != nil {
			return err
		}
	}

	// The programs must look for a new kind of service, and know a new VIP, from the moment that it is active.
	t.addUses(changed)
	return t.addVirtuals(changed)
}

// prepareList writes a service's server list to a new block, and prepares the rows of its servers.
func (t *Table) prepareList(s *stagedService) error {
	if err := t.growFor(s); err != nil {
		return err
	}

	// A new service must not use up the room that changes to the existing services need.
	if s.stored == nil && t.chunks.available < spareChunks {
		return lvs.ErrMemory
	}

	if isECMP(s.desired) {
		s.sortServers()
	}

	block, err := t.writeBlock(t.serverListOf(s).words())
	if err != nil {
		return err
	}
	s.desired.Block = block
	t.reached("block written")

	for i, server := range s.list {
		t.prepareServer(s, server, i)
	}
	t.reached("rows written")

	t.markDirty(s.desired.Id)
	return nil
}

// serverListOf collects what a service's new block holds.
func (t *Table) serverListOf(s *stagedService) serverList {
	list := serverList{
		scheduler: schedulerName(s.desired.Scheduler),
		weights:   s.weights(),
		fresh:     s.cursor.fresh,
		ecmp:      isECMP(s.desired),
		unhashed:  s.unhashed(),
	}

	for _, server := range s.list {
		list.slots = append(list.slots, server.slot)

		if server.dest.Upper != 0 {
			list.limits = true
		}
		if s.bypassesSynProxy(&server.dest) {
			list.bypassed = true
		}
		if list.ecmp && lvs.Forwarding(server.dest.Forwarding) == lvs.FullNAT {
			list.binds = true
		}
	}

	// rr and wrr go on from where the programs have got to in the old list.
	var oldCursor uint64
	if s.stored != nil {
		oldCursor = t.cursor(s.stored.Block)
	}
	list.cursor = s.cursor.cursor(list.scheduler, oldCursor)

	if list.scheduler == "mh" {
		list.maglev = s.maglev()
	}

	return list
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
		// The source address is not staged, so that a tunnel has it before its first packet.
		row.setSource(server.dest.Source)
		setNext(row, &server.dest, s.desired.Block, server.zero)
	}
}

// writeRow writes a real server's row in the dests map.
func (t *Table) writeRow(server *stagedServer) {
	row := t.dests.at(server.slot)

	desired := server.dest
	desired.Next.Block = 0
	if server.trashed {
		desired.Hop = row.Hop // the programs own the cached next hop
	}

	t.updateOverload(server.slot, desired.Upper, desired.Lower)

	// Nothing looks for servers past LastDest, so it must cover the row before the row is written.
	control := t.control.at(0)
	if server.slot > control.LastDest {
		control.LastDest = server.slot
	}

	*row = desired
}
