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
	if _, there := position(list, row.Addr, row.Port); there {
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

	s.desired.Carried = s.desired.Carried.minus(server.base)
	s.list = slices.Insert(list, 0, server)
	s.cursor.inserted()
	s.relisted()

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

// assignSlot picks a new server's slot in the dests map: the slot that it had before it was
// deleted, or else a free one. It saves the slot's current counters, so that the service does not
// count earlier traffic. The server's own statistics restart at zero, unless it returns to the
// service that it left.
func (tx *transaction) assignSlot(row directorDest) (*stagedServer, error) {
	t := tx.table
	key := trashKeyOf(&row)
	server, again := tx.deleted[key]
	if !again {
		var err error
		if server, err = tx.takeSlot(key); err != nil {
			return nil, err
		}
	}

	base, err := t.sumDest(server.slot)
	if err != nil {
		return nil, err
	}

	if server.dest.Service != row.Service {
		server.zero = true
	}

	server.base = base
	server.changed = true
	server.added = true
	server.dest = row
	delete(tx.deleted, key)

	return server, nil
}

// takeSlot finds a row of the BPF map of real servers for a server that is being added. A recently
// deleted server gets its old row back; any other gets a free one. It returns lvs.ErrMemory if none
// is left.
func (tx *transaction) takeSlot(key trashKey) (*stagedServer, error) {
	t := tx.table
	if len(tx.allocated) == 0 {
		t.emptyTrash()
	}

	if slot, found := t.trash.slots[key]; found {
		delete(t.trash.slots, key)
		server := &stagedServer{slot: slot, dest: *t.dests.at(slot), trashed: true}
		tx.allocated = append(tx.allocated, server)
		return server, nil
	}

	if t.slots.available == 0 {
		if err := t.grow(groupServerMaps); err != nil {
			return nil, err
		}
	}

	slot, ok := t.slots.take(1)
	if !ok {
		t.purgeTrash()
		slot, ok = t.slots.take(1)
		if !ok {
			return nil, lvs.ErrMemory
		}
	}

	server := &stagedServer{slot: slot, zero: true}
	tx.allocated = append(tx.allocated, server)
	return server, nil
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

	i, ok := position(list, mapped(to.Addr.Addr()), bigEndian(to.Addr.Port()))
	if !ok {
		return lvs.ErrNoDestination
	}

	configure(&list[i].dest, to)
	list[i].dest.setSource(tx.table.sourceFor(&list[i].dest))
	list[i].changed = true
	s.relisted()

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

	i, ok := position(list, mapped(addr.Addr()), bigEndian(addr.Port()))
	if !ok {
		return lvs.ErrNoDestination
	}

	server := list[i]
	counted, err := tx.table.sumDest(server.slot)
	if err != nil {
		return err
	}

	s.desired.Carried = s.desired.Carried.plus(counted)
	tx.deleted[trashKeyOf(&server.dest)] = server
	s.list = slices.Delete(list, i, i+1)
	s.cursor.deleted(i)
	s.relisted()

	return nil
}

// Zero resets the counters of a service and its servers. If k is nil, it resets those of all services.
func (t *Table) Zero(k *lvs.ServiceKey) error {
	return t.change(func(tx *transaction) error {
		if k != nil {
			s, err := tx.find(*k)
			if err != nil {
				return err
			}
			return tx.zero(s)
		}

		if err := tx.addAll(); err != nil {
			return err
		}

		for _, s := range tx.touched {
			if err := tx.zero(s); err != nil {
				return err
			}
		}

		return nil
	})
}

func (tx *transaction) zero(s *stagedService) error {
	list, err := tx.servers(s)
	if err != nil || !s.exists {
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
