package ipvs

import (
	"errors"
	"maps"
	"os"
	"slices"

	"github.com/drover-lvs/drover/internal/lvs"
)

// A transaction is a group of changes that ends with all of them made, or none.
type transaction struct {
	services map[lvs.ServiceKey]*staged
	order    []*staged
	timeouts []lvs.Timeouts
	settings map[string]string
	journal  *os.File // nil until the first change
}

// A staged is a service that a transaction has looked at. A nil state means that the service does not exist.
type staged struct {
	key       lvs.ServiceKey
	before    *lvs.ServiceState // when the transaction began
	actual    *lvs.ServiceState // in the kernel
	desired   *lvs.ServiceState // with all of the caller's changes
	journaled bool
}

var errReadOnly = errors.New("ip_vs was opened only for reading")

// Begin starts a transaction. A change that adds capacity reaches the kernel at once, so the kernel itself judges it.
// Deletions and weights of 0 wait for Commit. So a service never has fewer usable servers than both before and after,
// and one that is deleted and added again is only edited.
//
// Packets can see a part of a transaction. If it fails, or its process is killed, its changes are undone.
func (t *Table) Begin() error {
	if t.unlock == nil {
		return errReadOnly
	}

	if err := t.rollBack(); err != nil {
		return err
	}

	t.tx = &transaction{services: map[lvs.ServiceKey]*staged{}, settings: map[string]string{}}
	return nil
}

// Commit makes the changes that have waited. On an error it undoes the whole transaction.
func (t *Table) Commit() error {
	if t.tx == nil {
		return nil
	}

	if err := t.finish(); err != nil {
		return errors.Join(err, t.rollBack())
	}

	t.tx = nil
	return nil
}

func (t *Table) finish() error {
	t.updateWaiting()
	for _, s := range t.tx.order {
		if err := t.converge(s); err != nil {
			return err
		}
	}

	for _, to := range t.tx.timeouts {
		if err := t.putTimeouts(to); err != nil {
			return err
		}
	}

	for _, name := range slices.Sorted(maps.Keys(t.tx.settings)) {
		if err := t.putSetting(name, t.tx.settings[name]); err != nil {
			return err
		}
	}

	if err := t.updateNotes(); err != nil {
		return err
	}

	return t.endJournal()
}

// change runs f in the open transaction, or else in one of its own.
func (t *Table) change(f func() error) error {
	if t.tx != nil {
		return f()
	}

	if err := t.Begin(); err != nil {
		return err
	}

	if err := f(); err != nil {
		if undoErr := t.rollBack(); undoErr != nil {
			return errors.Join(err, undoErr)
		}
		return err
	}

	return t.Commit()
}

// stage returns a service of the transaction, and reads it from the kernel on first use.
func (t *Table) stage(k lvs.ServiceKey) (*staged, error) {
	if s := t.tx.services[k]; s != nil {
		return s, nil
	}

	state, err := t.read(k)
	if errors.Is(err, lvs.ErrNoService) {
		return t.tx.add(k, nil), nil
	}
	if err != nil {
		return nil, err
	}

	return t.tx.add(k, &state), nil
}

func (tx *transaction) add(k lvs.ServiceKey, state *lvs.ServiceState) *staged {
	s := &staged{key: k, before: state, actual: clone(state), desired: clone(state)}
	tx.services[k] = s
	tx.order = append(tx.order, s)
	return s
}

func clone(s *lvs.ServiceState) *lvs.ServiceState {
	if s == nil {
		return nil
	}
	return &lvs.ServiceState{Service: s.Service, Destinations: slices.Clone(s.Destinations)}
}

// rollBack ends the open transaction, if there is one, and undoes its changes.
func (t *Table) rollBack() error {
	tx := t.tx
	t.tx = nil

	if tx == nil || tx.journal == nil {
		return nil
	}

	t.notes = nil // they may hold changes that were not saved
	return errors.Join(tx.journal.Close(), t.repair())
}
