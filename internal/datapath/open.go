package datapath

import (
	"errors"
	"os"

	"github.com/drover-lvs/drover/internal/datapath/attach"
	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// Open opens the data path of the calling thread's network namespace. If change is true, it takes the lock that allows
// one writer at a time, and repairs what Reconcile would. It returns ErrNotLoaded if there is no data path.
func Open(change bool) (*Table, error) {
	if !change {
		if v := sharedView(); v != nil {
			return newTableOf(v, nil), nil
		}
	}

	if err := pins.CheckPrivileges(); err != nil {
		return nil, err
	}

	var v *view
	var unlock func()

	var host hostState
	err := withFolder(func(f folder) (err error) {
		if change {
			v, unlock, err = f.openToChange(&host)
		} else {
			v, err = f.openShared()
		}
		return err
	})
	if err != nil {
		return nil, err
	}

	t := newTableOf(v, unlock)
	t.host = host
	return t, nil
}

// With opens the data path of the calling thread's network namespace, calls f, and closes it. If
// change is true, it holds the writers' lock meanwhile. It returns ErrNotLoaded if there is no data
// path.
func With(change bool, f func(*Table) error) (err error) {
	t, err := Open(change)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, t.Close()) }() // a daemon outlives a panic in f, and must not keep the lock
	return f(t)
}

// openToRead opens the pinned maps without taking the lock.
func (f folder) openToRead() (*view, error) {
	generation := f.generation()
	if f.hasNext() {
		generation = nil // the view may mix old and new maps
	}

	if err := f.checkVersion(); err != nil {
		return nil, err
	}

	maps, err := f.openMaps()
	if err != nil {
		return nil, err
	}

	v, err := newView(maps)
	if err != nil {
		return nil, errors.Join(err, maps.Close())
	}

	v.generation = generation
	v.folder = f
	return v, nil
}

// openToChange opens the pinned maps and takes the lock. Other commands wait for that lock, so it does as much as
// possible beforehand. Usually it then only has to check that the pins are unchanged.
func (f folder) openToChange(host *hostState) (*view, func(), error) {
	// Errors are ignored before the lock is held: reconcileAndOpen meets them again if they last.
	v, err := f.openToRead()
	synced := false
	if err == nil {
		if s, err := f.survey(v, attach.Needs{}); err == nil && s.inSync() {
			synced = true
			host.unlisted = s.Unlisted
		}
	}

	unlock, err := f.lockLoaded()
	if err != nil {
		return nil, nil, errors.Join(err, v.close())
	}

	if !synced || !f.isCurrent(v) {
		_ = v.close() // it was only read

		v, err = f.reconcileAndOpen(host)
		if err != nil {
			unlock()
			return nil, nil, err
		}
	}

	v.announceGrowth()
	return v, unlock, nil
}

// reconcileAndOpen completes an interrupted upgrade and repairs the hooks. It opens the maps last, because either step
// may replace them. The caller holds the lock.
func (f folder) reconcileAndOpen(host *hostState) (*view, error) {
	if err := f.resumeUpgrade(); err != nil {
		return nil, err
	}

	health, err := f.reconcile(attach.Needs{})
	if err != nil {
		return nil, err
	}
	host.health = health
	host.unlisted = true

	return f.openToRead()
}

// hostState is what a Table that was opened for a change knows about the host.
type hostState struct {
	health   *Health // nil: Open had nothing to repair
	unlisted bool    // see attach.Survey.Unlisted
	report   func(*Health)
}

// ReportRepairs registers f to receive the result of repairs to hooks and sysctls. It calls f at once if Open had
// something to repair. Close calls f too, if it checks whether a changed service or server needs a hook on another
// interface.
func (t *Table) ReportRepairs(f func(*Health)) {
	t.host.report = f
	if t.host.health != nil {
		f(t.host.health)
	}
}

// attachNeeded attaches the data path to any further interfaces that the changed services and
// servers need. A failure is reported as a warning, and does not undo those changes.
func (t *Table) attachNeeded() {
	if !t.host.unlisted || !t.stateLoaded() {
		return
	}

	var h *Health
	err := pins.InInitialMounts(func() (err error) {
		h, err = t.folder.reconcile(attach.Needs{})
		return err
	})
	if err != nil {
		h = &Health{Warnings: []string{err.Error()}}
	}

	if t.host.report != nil {
		t.host.report(h)
	}
}

// generation returns the file info of the origins map's pin, or nil if there is no such pin. Every load and upgrade
// creates that pin anew, so a different file means that the data path was replaced.
func (f folder) generation() os.FileInfo {
	info, err := os.Stat(f.Pin(directorMapOrigins))
	if err != nil {
		return nil
	}
	return info
}

// isCurrent reports whether the maps that v has open are still the pinned ones, and no upgrade is
// in progress. The answer stays valid while the caller holds the folder's lock.
func (f folder) isCurrent(v *view) bool {
	return !f.hasNext() && v.generation != nil && os.SameFile(v.generation, f.generation())
}
