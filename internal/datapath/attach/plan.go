package attach

import (
	"errors"
	"slices"

	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// A Plan says which hook each interface gets at a load. Making a Plan turns LRO off below those interfaces, and the
// stripping of VLAN tags below the trunks.
type Plan struct {
	Devices    *pins.Devices
	Actual     Hooks // before the load
	Desired    Hooks
	Reattaches bool // some interface had lost its hook
	Warnings   []string

	folder  pins.Folder
	request Request
	roster  roster
	hadLRO  []int // the cards whose LRO was turned off for this plan
}

// PlanFirst plans the hooks of a data path that is not loaded yet. interfaces is the result of Request.Resolve.
func PlanFirst(f pins.Folder, req Request, interfaces []pins.Interface) (*Plan, error) {
	plan, err := planHooks(f, req, func(*pins.Devices) (Hooks, []pins.Interface) { return Hooks{}, interfaces })
	if err != nil {
		return nil, err
	}

	plan.roster = roster{
		Auto:       len(pins.NamesOrDefault(req.Interfaces)) == 0,
		VLANXDP:    req.wantsVLANXDP(false),
		Interfaces: map[string]member{},
	}
	return plan, nil
}

// PlanMore is PlanFirst for a data path that is loaded already. Before it changes anything, it calls moveRules with the
// new index of each interface that is back, by its old index.
func PlanMore(
	f pins.Folder, req Request, interfaces []pins.Interface, moveRules func(map[uint32]uint32) error,
) (*Plan, error) {
	devices, from, err := ReadHooks(f)
	if err != nil {
		return nil, err
	}
	r, _, err := readRoster(f, devices, from)
	if err != nil {
		return nil, err
	}
	if err := moveRules(r.newIndexes(devices)); err != nil {
		return nil, err
	}

	r = r.followed(devices, from)
	r.VLANXDP = req.wantsVLANXDP(r.VLANXDP)
	req.VLANXDP = &r.VLANXDP

	if len(req.Interfaces) == 0 {
		for _, name := range r.missing(devices) { // this is how the user says that they are gone for good
			delete(r.Interfaces, name)
		}
		if len(r.hooks(devices, from, nil, nil)) == 0 {
			r.Auto = len(pins.NamesOrDefault(nil)) == 0
		}
	}

	before, err := ReadStatus(f)
	if err != nil {
		return nil, err
	}

	plan, err := planHooks(f, req, func(devices *pins.Devices) (Hooks, []pins.Interface) {
		listed, _ := r.hooks(devices, from, nil, nil).limited(from) // reconcile reports the others
		if len(req.Interfaces) == 0 && len(listed) > 0 {
			return listed, listed.interfaces(devices)
		}
		return listed, interfaces
	})
	if err != nil {
		return nil, err
	}

	plan.Actual = from
	plan.Reattaches = len(before.Detached) > 0
	plan.roster = r
	return plan, nil
}

// SaveRoster adds the plan's interfaces to the roster, and saves it. With Request.Await, it also adds the requested
// interfaces that don't exist yet. Call it when the programs are attached.
func (p *Plan) SaveRoster() error {
	p.roster.add(p.Desired.interfaces(p.Devices)...)
	for _, name := range pins.NamesOrDefault(p.request.Interfaces) {
		if p.request.Await && p.Devices.IndexOf(name) == 0 {
			p.roster.expect(name, p.request.Hook)
		}
	}

	return writeRoster(p.folder, p.roster)
}

// RestoreCards undoes what the plan has changed about cards.
func (p *Plan) RestoreCards() error {
	return errors.Join(restoreLRO(p.Devices, p.hadLRO), RestoreStripping(p.folder, p.Devices, p.Actual))
}

// planHooks chooses the hooks for a load, and turns LRO off below those interfaces. The callback returns the hooks that
// stay, and the interfaces to add.
func planHooks(f pins.Folder, req Request, wanted func(*pins.Devices) (Hooks, []pins.Interface)) (plan *Plan, err error) {
	plan = &Plan{folder: f, request: req}
	choose := func() error {
		if plan.Devices, err = pins.ReadDevices(); err != nil {
			return err
		}
		attached, interfaces := wanted(plan.Devices)
		plan.Desired, plan.Warnings, err = req.chooseHooks(attached, interfaces, plan.Devices)
		return err
	}
	if err := choose(); err != nil {
		return plan, err
	}

	var lroWarnings []string
	plan.hadLRO, lroWarnings = turnOffLRO(f, plan.Devices, plan.Desired.Indexes())
	if len(plan.hadLRO) > 0 {
		err = choose() // mlx5, for one, says that it has no XDP while LRO is on
	}
	if err != nil {
		return plan, err
	}

	plan.Warnings = slices.Concat(plan.Warnings, lroWarnings, StopStripping(f, plan.Devices, plan.Desired))
	return plan, nil
}
