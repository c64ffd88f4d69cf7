package pools

import (
	"context"
	"net/netip"
	"slices"
)

// SetLeaving sets the machines that have requested a drain, in the order of their requests.
// Each pool drains the machines that it can spare. Unlike an override, the list is neither stored nor sent
// to other directors.
func (d *Director) SetLeaving(ctx context.Context, machines []netip.Addr) error {
	return d.do(ctx, func() {
		if slices.Equal(d.leaving, machines) {
			return
		}

		d.leaving = slices.Clone(machines)
		d.checks.SetDraining(machines)

		d.markAllDirty()
		d.reconcile()
	})
}
