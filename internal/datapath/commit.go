package datapath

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

// reached calls a test's callback, if there is one, when a commit has reached the named step. The
// test can stop it there.
func (t *Table) reached(step string) {
	if t.stop != nil {
		t.stop(step)
	}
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
