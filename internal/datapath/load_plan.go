package datapath

import (
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// A hookPlan says which hook each interface gets at a load.
type hookPlan struct {
	devices  *pins.Devices
	hooks    ifaceHooks
	hadLRO   []int // the cards whose LRO was turned off for it
	warnings []string
}

// planHooks chooses the hooks for a load, and turns LRO off below those interfaces. The callback returns the hooks that
// stay, and the interfaces to add.
func (f folder) planHooks(o Options, wanted func(*pins.Devices) (ifaceHooks, []Interface)) (plan hookPlan, err error) {
	choose := func() error {
		if plan.devices, err = pins.ReadDevices(); err != nil {
			return err
		}
		attached, interfaces := wanted(plan.devices)
		plan.hooks, plan.warnings, err = o.chooseHooks(attached, interfaces, plan.devices)
		return err
	}
	if err := choose(); err != nil {
		return plan, err
	}

	var stubborn []string
	plan.hadLRO, stubborn = f.turnOffLRO(plan.devices, plan.hooks.indexes())
	if len(plan.hadLRO) > 0 {
		err = choose() // mlx5, for one, says that it has no XDP while LRO is on
	}

	plan.warnings = slices.Concat(plan.warnings, stubborn)
	return plan, err
}

// chooseHooks returns the hooks that result from attaching to these interfaces too. If they are too many, it fails for an
// interface that the user has named, and leaves any other out with a warning.
func (o Options) chooseHooks(attached ifaceHooks, interfaces []Interface, devices *pins.Devices) (ifaceHooks, []string, error) {
	hooks, warnings := attached.with(interfaces, o.Hook, devices)
	if o.KeepLinks {
		hooks = hooks.withoutResets(devices)
	}

	hooks, excess := hooks.limited(attached)
	for _, index := range excess {
		err := fmt.Errorf("%s gets no hook: %w", devices.ByIndex[index].Attrs().Name, errTooManyInterfaces)
		if len(pins.NamesOrDefault(o.Interfaces)) > 0 {
			return nil, nil, err
		}
		warnings = append(warnings, err.Error())
	}
	return hooks, warnings, nil
}
