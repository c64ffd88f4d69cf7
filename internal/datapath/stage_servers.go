package datapath

import (
	"errors"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/lvs"
)

// AddDestination adds a real server at the head of its service's list. If the same server was deleted recently, the
// connections that it still has count as its own again.
func (t *Table) AddDestination(k lvs.ServiceKey, d lvs.Destination) error {
	return t.change(func(tx *transaction) error { return tx.addServer(k, d) })
}

func (tx *transaction) addServer(k lvs.ServiceKey, d lvs.Destination) error {
	s, list, err := tx.findList(k)
	if err != nil {
		return err
	}
	if err := checkDestination(s.key, d); err != nil {
		return err
	}

	row := newDest(s.key, s.desired, d)
	if _, found := findServer(list, row.Addr, row.Port); found {
		return lvs.ErrDestinationExists
	}
	if err := checkAddress(d.Addr.Addr()); err != nil {
		return err
	}
	if len(list) >= maxServers {
		return lvs.ErrMemory
	}

	row.Source = tx.table.sourceFor(&row)
	row.Flags |= tx.table.localFlags(&row)

	server, err := tx.assignSlot(row)
	if err != nil {
		return err
	}

	// A service's counters are Carried plus the raw counters of its servers. The slot's earlier traffic must not
	// count for the service.
	s.desired.Carried = s.desired.Carried.minus(server.base)

	s.list = slices.Insert(list, 0, server)
	s.cursor.inserted()
	s.markListChanged()
	return nil
}

// findList returns a service and its server list, or lvs.ErrServiceNotDefined.
func (tx *transaction) findList(k lvs.ServiceKey) (*stagedService, []*stagedServer, error) {
	s, err := tx.find(k)
	if errors.Is(err, lvs.ErrNoService) {
		return nil, nil, lvs.ErrServiceNotDefined
	}
	if err != nil {
		return nil, nil, err
	}

	list, err := tx.servers(s)
	return s, list, err
}

// assignSlot stages a new server in the slot that it had before it was deleted, or else in a free slot.
func (tx *transaction) assignSlot(row directorDest) (*stagedServer, error) {
	key := trashKeyOf(&row)

	server, justDeleted := tx.deleted[key]
	if !justDeleted {
		var err error
		server, err = tx.takeSlot(key)
		if err != nil {
			return nil, err
		}
	}

	base, err := tx.table.sumDest(server.slot)
	if err != nil {
		return nil, err
	}
	server.base = base

	// A server keeps its counters only if it returns to the service that it left.
	if server.dest.Service != row.Service {
		server.zero = true
	}

	server.dest = row
	server.changed = true
	server.added = true
	delete(tx.deleted, key)
	return server, nil
}

// takeSlot finds a slot for a server that is being added. A server in the trash gets its old slot back. It returns
// lvs.ErrMemory if no slot is left.
func (tx *transaction) takeSlot(key trashKey) (*stagedServer, error) {
	t := tx.table
	if len(tx.allocated) == 0 { // once for each transaction
		t.expireTrash()
	}

	if slot, found := t.trash.slots[key]; found {
		// Without its entry in the index, the slot is safe from freeTrashSlot.
		delete(t.trash.slots, key)

		server := &stagedServer{slot: slot, dest: *t.dests.at(slot), trashed: true}
		tx.allocated = append(tx.allocated, server)
		return server, nil
	}

	slot, err := t.takeFreeSlot()
	if err != nil {
		return nil, err
	}

	server := &stagedServer{slot: slot, zero: true}
	tx.allocated = append(tx.allocated, server)
	return server, nil
}

// takeFreeSlot allocates a slot in the dests map. If none is free, it grows the map, or else purges the trash.
func (t *Table) takeFreeSlot() (uint32, error) {
	if t.slots.available == 0 {
		if err := t.grow(groupServerMaps); err != nil {
			return 0, err
		}
	}
	if slot, ok := t.slots.take(1); ok {
		return slot, nil
	}

	t.purgeTrash()
	if slot, ok := t.slots.take(1); ok {
		return slot, nil
	}

	return 0, lvs.ErrMemory
}

// EditDestination changes a server's forwarding method, weight and thresholds. Existing connections keep their
// forwarding method.
func (t *Table) EditDestination(k lvs.ServiceKey, to lvs.Destination) error {
	return t.change(func(tx *transaction) error { return tx.editServer(k, to) })
}

func (tx *transaction) editServer(k lvs.ServiceKey, to lvs.Destination) error {
	s, list, err := tx.findList(k)
	if err != nil {
		return err
	}
	if err := checkDestination(s.key, to); err != nil {
		return err
	}

	i, found := findServer(list, mapped(to.Addr.Addr()), bigEndian(to.Addr.Port()))
	if !found {
		return lvs.ErrNoDestination
	}

	server := list[i]
	configure(&server.dest, to)
	server.dest.setSource(tx.table.sourceFor(&server.dest))
	server.changed = true

	s.markListChanged()
	return nil
}

// DeleteDestination removes a server from its service and moves it to the trash.
func (t *Table) DeleteDestination(k lvs.ServiceKey, addr netip.AddrPort) error {
	return t.change(func(tx *transaction) error { return tx.deleteServer(k, addr) })
}

func (tx *transaction) deleteServer(k lvs.ServiceKey, addr netip.AddrPort) error {
	s, list, err := tx.findList(k)
	if err != nil {
		return err
	}

	i, found := findServer(list, mapped(addr.Addr()), bigEndian(addr.Port()))
	if !found {
		return lvs.ErrNoDestination
	}
	server := list[i]

	// The service's counters keep the server's traffic.
	counted, err := tx.table.sumDest(server.slot)
	if err != nil {
		return err
	}
	s.desired.Carried = s.desired.Carried.plus(counted)

	tx.deleted[trashKeyOf(&server.dest)] = server
	s.list = slices.Delete(list, i, i+1)
	s.cursor.deleted(i)
	s.markListChanged()
	return nil
}

// Zero resets the counters of a service and its servers. If k is nil, it resets the counters of all services.
func (t *Table) Zero(k *lvs.ServiceKey) error {
	if k == nil {
		return t.change((*transaction).zeroAll)
	}

	return t.change(func(tx *transaction) error {
		s, err := tx.find(*k)
		if err != nil {
			return err
		}
		return tx.zero(s)
	})
}

func (tx *transaction) zeroAll() error {
	if err := tx.stageAll(); err != nil {
		return err
	}

	for _, s := range tx.touched {
		if err := tx.zero(s); err != nil {
			return err
		}
	}

	return nil
}

// zero stages a reset of a service's counters. The programs' raw counters run on: readers subtract their present values.
func (tx *transaction) zero(s *stagedService) error {
	if !s.exists {
		return nil
	}

	list, err := tx.servers(s)
	if err != nil {
		return err
	}

	var carried directorStats
	for _, server := range list {
		base, err := tx.table.sumDest(server.slot)
		if err != nil {
			return err
		}

		server.zero = true
		server.base = base
		carried = carried.minus(base)
	}

	s.desired.Carried = carried
	s.changed = true
	return nil
}
