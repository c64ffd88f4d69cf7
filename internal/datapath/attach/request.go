package attach

import (
	"errors"
	"fmt"

	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// A Request names the interfaces that a load attaches to.
type Request struct {
	Interfaces []string  // empty: DROVER_INTERFACE, or else chosen automatically
	Hook       pins.Hook // for those interfaces; empty: attached ones keep theirs, and Drover chooses for the others
	Await      bool      // interfaces that don't exist yet are no error
	KeepLinks  bool      // a card that has a carrier gets TC, because attaching XDP may reset its link
	VLANXDP    *bool     // whether XDP reads VLAN tags on all trunks that can; nil: as before, or off
}

// Resolve returns the interfaces that a load attaches to. An unusable one causes a warning and does not block
// the others.
func (req Request) Resolve() (interfaces []pins.Interface, warnings []string, err error) {
	devices, err := pins.ReadDevices()
	if err != nil {
		return nil, nil, err
	}

	var names []string
	for _, name := range pins.NamesOrDefault(req.Interfaces) {
		if req.Await && devices.IndexOf(name) == 0 {
			warnings = append(warnings,
				fmt.Sprintf("interface %q does not exist: it gets its hook when it appears", name))
		} else {
			names = append(names, name)
		}
	}

	if len(names) == 0 && len(warnings) > 0 {
		return nil, warnings, nil
	}

	interfaces, err = pins.DirectorInterfaces(names)
	switch {
	case errors.Is(err, pins.ErrNoEthernet) && len(interfaces) > 0:
		warnings = append(warnings, err.Error())
	case errors.Is(err, pins.ErrNoInterface) && req.Await:
		warnings = append(warnings, "no interface is up with a global address: each gets its hook when it is")
	case err != nil:
		return nil, nil, err
	}

	interfaces, ports, err := devices.Receivers(interfaces)
	return interfaces, append(warnings, ports...), err
}

// wantsVLANXDP returns the setting that results from the request.
func (req Request) wantsVLANXDP(before bool) bool {
	if req.VLANXDP == nil {
		return before
	}
	return *req.VLANXDP
}

// chooseHooks returns the hooks that result from attaching to these interfaces too. If they are too
// many, it fails for an interface that the user has named, and leaves any other out with a warning.
func (req Request) chooseHooks(
	attached Hooks, interfaces []pins.Interface, devices *pins.Devices,
) (Hooks, []string, error) {
	hooks := attached.with(interfaces, req.Hook, devices).withVLANXDP(req.wantsVLANXDP(false), devices)

	var warnings []string
	for _, i := range interfaces {
		if req.Hook == pins.XDP && hooks[i.Index] == pins.AskedForXDP && devices.CarriesVLANs(i.Index) {
			warnings = append(warnings,
				fmt.Sprintf(`%s carries VLANs, and XDP must see their tags: run "ethtool -K %[1]s rxvlan off"`, i.Name))
		}
	}

	if req.KeepLinks {
		hooks = hooks.WithoutResets(devices)
	}

	hooks, excess := hooks.limited(attached)
	for _, index := range excess {
		err := fmt.Errorf("%s gets no hook: %w", devices.ByIndex[index].Attrs().Name, ErrTooManyInterfaces)
		if len(pins.NamesOrDefault(req.Interfaces)) > 0 {
			return nil, nil, err
		}
		warnings = append(warnings, err.Error())
	}
	return hooks, warnings, nil
}
