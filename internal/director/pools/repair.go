package pools

import (
	"log/slog"
	"slices"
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

// repair adds the services again that have disappeared, for example by "ipvsadm -D", or because the data path was unloaded.
func (d *Director) repair(now time.Time) {
	if d.options.Missing == nil || !sleep.Elapsed(d.verifiedAt, now, verifyInterval) {
		return
	}

	d.verifiedAt = now

	if lost := d.lostServices(); len(lost) > 0 {
		d.restoreServices(lost)
	}

	if d.lostECMP() {
		d.undoManualChanges()
	}

	d.findWithdrawn()
}

// lostServices returns the services that the director has written, and that are no longer in the data path.
func (d *Director) lostServices() map[lvs.ServiceKey]bool {
	var written []lvs.ServiceKey
	for _, p := range d.pools {
		for i := range p.applied {
			written = append(written, p.applied[i].ServiceKey)
		}
	}

	if len(written) == 0 {
		return nil
	}

	lost := map[lvs.ServiceKey]bool{}
	for _, key := range d.options.Missing(written) {
		lost[key] = true
	}

	return lost
}

// restoreServices writes the pools again that have lost a service. The others keep what an operator has done to them.
func (d *Director) restoreServices(lost map[lvs.ServiceKey]bool) {
	d.emit(slog.LevelWarn, status.Event{
		Kind:    status.KindDataPath,
		State:   "GONE",
		Message: "Services are missing from the data path: adding them again",
	})

	for _, p := range d.pools {
		if slices.ContainsFunc(p.applied, func(s lvs.ServiceState) bool { return lost[s.ServiceKey] }) {
			// Forget what was written, or apply would find nothing to do.
			p.desired = nil
			p.applied = nil
			p.dirty = true
		}
	}

	for key := range lost {
		delete(d.managed, key)
	}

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
