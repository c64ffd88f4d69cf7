package datapath

import "maps"

// commit applies a transaction. See docs/design/maps.md#transactions.
func (t *Table) commit(tx *transaction) error {
	if t.growErr != nil {
		return t.growErr
	}
	defer t.invalidateLanes()

	changed := tx.changedServices()
	if len(changed) > 0 {
		if err := t.commitServices(tx, changed); err != nil {
			// The next change repairs what is half done, as it does after a kill.
			t.invalidateState()
			return err
		}
	}

	t.release(tx)
	t.setTimeouts(tx.timeouts)
	t.setTunes(tx.tunes)
	t.updateNeighbors(tx, changed)
	return nil
}

// commitServices writes the new data where no program sees it, activates it with a single write, and then cleans up
// the old data. If it fails before that write, nothing has changed.
func (t *Table) commitServices(tx *transaction, changed []*stagedService) error {
	oldEpoch := t.epoch()

	if err := t.prepareCommit(changed); err != nil {
		return err
	}
	if err := t.publish(changed); err != nil {
		return err
	}

	// The short path caches services, and must forget them before a server that they list goes to the trash.
	t.invalidateLanes()
	t.reached("in force")

	return t.finishCommit(tx, changed, oldEpoch)
}

// reached lets a test stop a commit after the named step.
func (t *Table) reached(step string) {
	if t.stop != nil {
		t.stop(step)
	}
}

// publish activates the changes with one atomic write.
func (t *Table) publish(changed []*stagedService) error {
	if len(changed) == 1 {
		return t.publishInPlace(changed[0])
	}
	return t.publishNextEpoch(changed)
}

// publishInPlace replaces or deletes one service's entry in the current epoch.
func (t *Table) publishInPlace(s *stagedService) error {
	key := storedKey(s.key, t.epoch())
	if !s.exists {
		return t.deleteServices([]directorServiceKey{key})
	}

	if err := t.maps.Services.Put(key, s.desired); err != nil {
		return serviceError(err)
	}
	return nil
}

// publishNextEpoch writes all services, changed or not, under the next epoch, and then makes that epoch current.
func (t *Table) publishNextEpoch(changed []*stagedService) error {
	services := make(map[directorServiceKey]directorService, len(t.stored)+len(changed))
	maps.Copy(services, t.stored)
	applyChanges(services, changed)

	next := t.epoch() + 1
	if err := t.putServices(services, next); err != nil {
		return err
	}

	t.storeEpoch(next)
	return nil
}

// applyChanges updates a set of services in memory.
func applyChanges(services map[directorServiceKey]directorService, changed []*stagedService) {
	for _, s := range changed {
		if s.exists {
			services[s.key] = s.desired
		} else {
			delete(services, s.key)
		}
	}
}
