package pools

import (
	"errors"
	"log/slog"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// AfterRepair registers f to be called after missing services have been added to the data path
// again. Call it before Run.
func (d *Director) AfterRepair(f func()) { d.onRepair = f }

// verifyInterval is how often the director checks that its services are still in the data path.
const verifyInterval = 2 * sleep.Slow

// repair adds all services again if they have disappeared, for example because the data path was unloaded.
func (d *Director) repair(now time.Time) {
	if d.options.Lookup == nil || !sleep.Elapsed(d.verifiedAt, now, verifyInterval) {
		return
	}

	d.verifiedAt = now

	if d.lostServices() {
		d.restoreServices()
	}

	if d.lostECMP() {
		d.undoManualChanges()
	}

	d.findWithdrawn()
}

// lostServices reports whether the services have disappeared from the data path. It looks up only the first service.
func (d *Director) lostServices() bool {
	for _, p := range d.pools {
		if len(p.applied) > 0 {
			_, err := d.options.Lookup(p.applied[0].ServiceKey)
			return errors.Is(err, lvs.ErrNoService)
		}
	}

	return false
}

// restoreServices writes all services to a data path that has lost them.
func (d *Director) restoreServices() {
	d.emit(slog.LevelWarn, status.Event{
		Kind:    status.KindDataPath,
		State:   "GONE",
		Message: "Services are missing from the data path: adding them again",
	})

	// Forget what was written, or apply would find nothing to do.
	for _, p := range d.pools {
		p.desired = nil
		p.applied = nil
	}
	d.managed = map[lvs.ServiceKey][]destinationAddr{}

	d.markAllDirty()
	d.reconcile()

	if d.onRepair != nil {
		d.onRepair()
	}
}

// lostECMP reports whether the announced services were replaced, as by "drover restore". Saved
// rules can't express lvs.ECMP, and without it connections break when they move here.
func (d *Director) lostECMP() bool {
	for _, p := range d.pools {
		if len(p.applied) > 0 && p.applied[0].Flags&lvs.ECMP != 0 {
			actual, err := d.options.Lookup(p.applied[0].ServiceKey)
			return err == nil && actual.Flags&lvs.ECMP == 0
		}
	}

	return false
}
