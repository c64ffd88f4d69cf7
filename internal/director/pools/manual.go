package pools

import (
	"slices"

	"github.com/drover-lvs/drover/internal/lvs"
)

// undoManualChanges reverts changes made with ipvsadm to the configured services. Servers that were added or drained by
// hand stay as they are.
func (d *Director) undoManualChanges() {
	// After a failure, the next attempt writes everything anyway.
	if d.dataPathErr != nil || len(d.pools) == 0 {
		return
	}

	changed, err := d.manualChanges()
	if err == nil && len(changed) > 0 {
		_, err = d.update(changed, nil, nil)
	}
	if err != nil {
		d.dataPathFailed(err)
		return
	}

	for i := range changed {
		d.host.Log.Warn("a service was changed by hand: restoring its configuration",
			"service", changed[i].ServiceKey.String())
	}
}

// manualChanges finds the services that another program, such as ipvsadm, has changed in the data
// path. It returns the state to which each must be restored.
func (d *Director) manualChanges() (changed []lvs.ServiceState, err error) {
	t, err := d.options.Open()
	if err != nil {
		return nil, err
	}
	defer func() { err = joinClose(err, t) }()

	for _, p := range d.pools {
		for _, want := range p.applied {
			actual, err := t.Service(want.ServiceKey)
			if err != nil && !isNoService(err) {
				return nil, err
			}

			if restored, differs := restoredService(want, &actual); differs {
				changed = append(changed, restored)
			}
		}
	}

	return changed, nil
}

// restoredService returns the service to write in place of actual, and whether the two differ. A server that was
// drained by hand stays as it is.
func restoredService(want lvs.ServiceState, actual *lvs.ServiceState) (_ lvs.ServiceState, differs bool) {
	differs = !sameService(&want.Service, &actual.Service)
	want.Destinations = slices.Clone(want.Destinations)

	listed := byAddress(actual.Destinations)
	for i, server := range want.Destinations {
		current := listed[server.Addr]
		if current == nil {
			differs = true
			continue
		}

		if current.Drain {
			want.Destinations[i] = *current
			continue
		}

		// ip_vs does not store Failed, so a difference there means nothing.
		server.Failed = current.Failed
		if !sameServer(&server, current) {
			differs = true
		}
	}

	return want, differs
}
