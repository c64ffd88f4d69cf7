package ipvs

import (
	"errors"
	"fmt"
	"io/fs"
	"strconv"

	"github.com/drover-lvs/drover/internal/lvs"
)

// A Table is the kernel's ip_vs as a data path. Its methods return the errors of package lvs.
//
// ip_vs has no transactions, so a Table makes its own: see Begin. What ip_vs can't store, such as which servers are
// draining, is in files of a folder that belongs to the network namespace.
type Table struct {
	// Warn, if set, receives a line about each failure that does not undo a change.
	Warn func(string)

	kernel kernel
	folder string
	unlock func() // nil if the Table may only read
	notes  *notes // nil until they are read
	tx     *transaction
}

// Open opens ip_vs. A caller that makes changes must hold a lock on the folder, and pass the function that releases it.
// Close calls that function, and so does a failed Open. With the lock, Open first undoes what a killed process has left
// half done. It returns ErrNotLoaded without the module.
func Open(folder string, unlock func()) (*Table, error) {
	k, err := dial()
	if err != nil {
		if unlock != nil {
			unlock()
		}
		return nil, err
	}

	return open(k, folder, unlock)
}

func open(k kernel, folder string, unlock func()) (*Table, error) {
	t := &Table{kernel: k, folder: folder, unlock: unlock}
	if unlock != nil {
		if err := t.repair(); err != nil {
			return nil, errors.Join(fmt.Errorf("undo an interrupted change of ip_vs: %w", err), t.Close())
		}
	}

	return t, nil
}

// Close undoes a transaction that was not committed, and releases the lock.
func (t *Table) Close() error {
	err := errors.Join(t.rollBack(), t.kernel.close())
	if t.unlock != nil {
		t.unlock()
		t.unlock = nil
	}
	return err
}

// Writable returns true: a Table can store services.
func (*Table) Writable() bool { return true }

// Services returns all services with their servers, in the kernel's order. In a transaction it
// shows the kernel's state, not the caller's changes.
func (t *Table) Services() ([]lvs.ServiceState, error) {
	all, err := t.kernel.services()
	for i := range all {
		t.markDraining(&all[i])
	}
	return all, err
}

// Service returns one service with its servers, or lvs.ErrNoService. In a transaction it includes the caller's changes.
func (t *Table) Service(k lvs.ServiceKey) (lvs.ServiceState, error) {
	if t.tx == nil {
		return t.read(k)
	}

	s, err := t.stage(k)
	if err != nil {
		return lvs.ServiceState{}, err
	}
	if s.desired == nil {
		return lvs.ServiceState{}, lvs.ErrNoService
	}

	return *clone(s.desired), nil
}

func (t *Table) read(k lvs.ServiceKey) (lvs.ServiceState, error) {
	s, err := t.kernel.service(k)
	t.markDraining(&s)
	return s, err
}

// Zero resets the counters of a service and its servers, or of all services if k is nil.
func (t *Table) Zero(k *lvs.ServiceKey) error { return t.kernel.zero(k) }

// Size returns the number of buckets of the connection table.
func (t *Table) Size() (int, error) { return t.kernel.size() }

// Timeouts returns the three timeouts that ipvsadm --set changes.
func (t *Table) Timeouts() (lvs.Timeouts, error) { return t.kernel.timeouts() }

// SetTimeouts sets the timeouts. A zero value leaves that timeout unchanged.
func (t *Table) SetTimeouts(to lvs.Timeouts) error {
	return t.change(func() error {
		t.tx.timeouts = append(t.tx.timeouts, to)
		return nil
	})
}

// Setting returns the sysctl net.ipv4.vs.NAME as the operator has set it, also while a drain overrides it. The error
// matches fs.ErrNotExist if this kernel lacks it.
func (t *Table) Setting(name string) (int32, error) {
	text, overridden := t.readNotes().Overridden[name]
	if !overridden {
		var err error
		if text, err = t.kernel.setting(name); err != nil {
			return 0, err
		}
	}

	value, err := strconv.ParseInt(text, 10, 32)
	return int32(value), err
}

// Set sets the sysctl net.ipv4.vs.NAME.
func (t *Table) Set(name string, value int32) error {
	if _, err := t.Setting(name); errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s: this kernel's ip_vs has no such setting", name)
	}

	return t.change(func() error {
		t.tx.settings[name] = strconv.Itoa(int(value))
		return nil
	})
}
