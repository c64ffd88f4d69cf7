package datapath

import (
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/lvs/schedule"
)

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
	v := serverList{
		scheduler: schedulerName(s.desired.Scheduler),
		weights:   s.weights(),
		fresh:     s.cursor.fresh,
		ecmp:      isECMP(s.desired),
	}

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
	row := t.dests.at(server.slot)
	to := server.dest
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
