package datapath

import "github.com/drover-lvs/drover/internal/lvs"

// AddService adds a service without servers.
func (t *Table) AddService(s lvs.Service) error {
	return t.change(func(tx *transaction) error { return tx.addService(s) })
}

func (tx *transaction) addService(added lvs.Service) error {
	s, err := tx.service(keyOf(added.ServiceKey))
	if err != nil {
		return err
	}
	if s.exists {
		return lvs.ErrServiceExists
	}
	if err := checkService(added); err != nil {
		return err
	}

	t := tx.table
	if err := t.loadState(); err != nil {
		return err
	}
	if len(t.stored)+tx.serviceDelta >= t.maxServices() {
		return lvs.ErrMemory
	}

	id, ok := t.ids.take(1)
	if !ok {
		return lvs.ErrMemory
	}
	tx.serviceDelta++
	t.created++

	s.exists = true
	s.desired = directorService{Id: id, Created: t.created}
	configureService(&s.desired, added)
	s.stageLocal(added.Local)

	// The list starts empty, even if the maps still have a deleted service with this key.
	s.list = nil
	s.listLoaded = true
	s.cursor = cursorTracker{fresh: true}
	s.markListChanged()
	return nil
}

// maxServices returns the maximum number of services. It is half the map's size, because a transaction writes a second
// copy of each.
func (t *Table) maxServices() int { return int(t.maps.Services.MaxEntries() / 2) }

// EditService changes a service's scheduler, flags, persistence and local addresses. A change of scheduler resets the
// scheduling state.
func (t *Table) EditService(to lvs.Service) error {
	return t.change(func(tx *transaction) error { return tx.editService(to) })
}

// StagedService returns a service's settings with the changes of the open transaction, which Service does not show.
func (t *Table) StagedService(k lvs.ServiceKey) (lvs.Service, error) {
	if t.tx == nil {
		state, err := t.Service(k)
		return state.Service, err
	}

	s, err := t.tx.find(k)
	if err != nil {
		return lvs.Service{}, err
	}

	service := serviceFrom(s.key, s.desired)
	service.Local = s.local
	if s.desired.Locals != 0 {
		service.Local = t.localAddresses(s.desired.Locals)
	}

	return service, nil
}

func (tx *transaction) editService(to lvs.Service) error {
	s, err := tx.find(to.ServiceKey)
	if err != nil {
		return err
	}
	if err := checkService(to); err != nil {
		return err
	}

	// The commit copies some of the service's settings to its servers' rows, so it needs the list.
	if _, err := tx.servers(s); err != nil {
		return err
	}

	old := s.desired
	configureService(&s.desired, to)
	s.stageLocal(to.Local)
	s.changed = true

	// The list's block depends on the scheduler and on some flags.
	toggled := lvs.ServiceFlags(old.Flags ^ s.desired.Flags)
	if toggled&(spliceFlags|lvs.ECMP) != 0 || changesHashing(old.Flags, s.desired.Flags) {
		s.markListChanged()
	}
	if s.desired.Scheduler != old.Scheduler {
		s.cursor = cursorTracker{fresh: true}
		s.markListChanged()
	}

	return nil
}

// DeleteService deletes a service; its servers go to the trash, with their connections.
func (t *Table) DeleteService(k lvs.ServiceKey) error {
	return t.change(func(tx *transaction) error {
		s, err := tx.find(k)
		if err != nil {
			return err
		}
		return tx.deleteService(s)
	})
}

func (tx *transaction) deleteService(s *stagedService) error {
	list, err := tx.servers(s)
	if err != nil {
		return err
	}

	for _, server := range list {
		tx.deleted[trashKeyOf(&server.dest)] = server
	}

	// The programs use the ID until the commit, so only the commit frees it.
	tx.deletedIDs = append(tx.deletedIDs, s.desired.Id)
	tx.serviceDelta--

	s.exists = false
	s.changed = true
	s.list = nil
	s.listChanged = false
	return nil
}

// Flush deletes every service.
func (t *Table) Flush() error {
	return t.change(func(tx *transaction) error {
		if err := tx.stageAll(); err != nil {
			return err
		}

		for _, s := range tx.touched {
			if !s.exists {
				continue
			}
			if err := tx.deleteService(s); err != nil {
				return err
			}
		}

		return nil
	})
}
