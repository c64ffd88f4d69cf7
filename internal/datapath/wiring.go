package datapath

import (
	"errors"
	"fmt"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// A wiring attaches one set of programs to the interfaces, each at its hook. It first attaches what is missing and then
// removes what is left over, so that no packet bypasses the data path. Every step is idempotent. The caller must hold
// the lock.
type wiring struct {
	upgrader
	devices  *pins.Devices
	hooks    ifaceHooks
	programs programSet
	warnings []string
}

// apply attaches the already loaded programs to each interface at its desired hook (w.hooks), and detaches
// them everywhere else.
func (w *wiring) apply(maps *directorMaps) error {
	if err := describeDevices(maps, w.hooks); err != nil {
		return err
	}
	if err := w.connect(); err != nil {
		return err
	}
	return w.finish(maps)
}

// connect attaches or updates every program that the hooks need. It removes nothing, so the caller can still revert.
func (w *wiring) connect() error {
	if err := netlink.LinkSetUp(w.devices.ByIndex[loopbackIndex]); err != nil {
		return fmt.Errorf("set lo up: %w", err)
	}
	for _, kind := range hookKinds {
		if kind.name == entryHook.name { // an interface that refuses XDP needs this hook instead
			if err := w.connectXDP(); err != nil {
				return err
			}
		}
		for _, i := range kind.among(w.hooks, w.devices) {
			if err := w.connectTC(kind, i); err != nil {
				return fmt.Errorf("attach to %s at TC: %w", i.Name, err)
			}
			w.reached("hook " + kind.name + " " + i.Name)
		}
	}
	return nil
}

func (w *wiring) connectTC(kind hookKind, i Interface) error {
	hook := kind.on(i)
	if hook.Program = w.programs[tcName(kind.program)]; hook.Program == nil {
		return nil // an older version, which lacks this program
	}
	if kind.name == entryHook.name {
		hook.After = w.partnerOfXDP(i)
	}
	filtered, err := pins.AttachTC(hook, w.Pin(kind.pin(i.Index)))
	switch {
	case errors.Is(err, pins.ErrIngressQdisc):
		w.warnings = append(w.warnings, fmt.Sprintf("%s does not work for servers and clients on this host: %v", i.Name, err))
		return nil
	case filtered && err == nil:
		return pins.KeepWitness(w.Path())
	}
	return err
}

// partnerOfXDP returns the TC program that finishes processing the packets that XDP hands over on an
// interface. While the interface moves from XDP to TC, the TC entry program must run after it.
func (w *wiring) partnerOfXDP(i Interface) pins.Anchor {
	if w.legacyMode(i.Index) == legacyViaPair {
		return w.legacyIngress(i)
	}
	return pins.Anchor{Pin: w.Pin(handOverHook.pin(i.Index)), Name: handOverHook.filter()}
}

func (w *wiring) connectXDP() error {
	for _, i := range handOverHook.among(w.hooks, w.devices) {
		err := w.AttachNative(w.programs[directorProgDroverXdp], i)
		_, taken := errors.AsType[*pins.ForeignProgramError](err)
		refusal, refused := errors.AsType[*pins.RefusalError](err)
		switch {
		case taken && !i.Asked:
			w.hooks[i.Index] = pins.XDPTaken
		case taken:
			return err
		case refused:
			w.hooks[i.Index] = pins.DriverRefused
			w.warnings = append(w.warnings, err.Error()+"; it uses TC")
			if err := w.editCardNotes(func(n cardNotes) { n.Refusals[i.Index] = refusal.Said.Error() }); err != nil {
				w.warnings = append(w.warnings, err.Error())
			}
		case err != nil:
			return fmt.Errorf("attach to %s at XDP: %w", i.Name, err)
		}
		w.reached("link " + i.Name)
	}
	return nil
}

// finish is the last step of changing hooks: it stores each interface's hook in the map "doors", and detaches the programs
// that are no longer needed.
func (w *wiring) finish(maps *directorMaps) error {
	if err := errors.Join(moveHostRules(maps), w.hooks.write(maps.Doors)); err != nil {
		return err
	}
	if err := w.dropXDP(); err != nil {
		return err
	}
	if err := w.keepHooks(func(k hookKind) []Interface { return k.among(w.hooks, w.devices) }); err != nil {
		return err
	}
	w.reached("unhook")
	if err := errors.Join(w.dropLegacyHooks(), forgetPair(maps), w.trace(maps), forgetMissedFrames(maps.Cards)); err != nil {
		return err
	}
	return describeDevices(maps, w.hooks) // what a driver takes depends on whether it runs XDP
}

// trace starts watching for XDP frames that drivers refuse. A failure is only a warning, because forwarding by a sound
// driver does not depend on it.
func (w *wiring) trace(maps *directorMaps) error {
	if !w.hooks.useXDP() {
		return w.dropTraces()
	}
	if err := w.watchRefusals(maps); err != nil {
		w.warnings = append(w.warnings, "packets that a driver drops are not counted, and TC can't take over: "+err.Error())
	}
	return nil
}

// dropXDP detaches XDP from the interfaces that no longer use it, and waits for the packets that it has handed to TC.
func (w *wiring) dropXDP() error {
	links, err := pins.Attached(w.Path())
	if err != nil {
		return err
	}
	dropped := false
	for pin, i := range links {
		if w.hooks.at(i.Index, pins.XDP) {
			continue
		}
		if err := pins.DetachProgram(pin); err != nil {
			return err
		}
		dropped = true
		w.reached("unlink " + i.Name)
	}
	if dropped {
		waitForPrograms()
	}
	return nil
}

// rewire switches the loaded data path from one set of hooks to another. On an error it restores the old set.
func (s upgrader) rewire(devices *pins.Devices, from, to ifaceHooks) (warnings []string, err error) {
	programs, err := s.pinnedPrograms()
	if err != nil {
		return nil, err
	}
	defer closePrograms(programs)
	maps, err := s.openMaps()
	if err != nil {
		return nil, err
	}
	defer maps.Close() //nolint:errcheck // pinned
	w := wiring{upgrader: s, devices: devices, hooks: to, programs: programs}
	if err := w.apply(maps); err != nil {
		w.hooks = from
		return nil, errors.Join(err, w.apply(maps))
	}
	return w.warnings, nil
}
