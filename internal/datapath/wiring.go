package datapath

import (
	"errors"

	"github.com/drover-lvs/drover/internal/datapath/attach"
	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// A wiring is an attach.Wiring that also keeps the maps in line with the hooks.
type wiring struct{ attach.Wiring }

func (u upgrader) newWiring(programs programSet, devices *pins.Devices, hooks attach.Hooks) *wiring {
	return &wiring{attach.Wiring{
		Folder:  u.Folder,
		Devices: devices,
		Hooks:   hooks,
		Step:    u.step,
		Programs: attach.Programs{
			XDP:      programs[directorProgDroverXdp],
			Trunk:    programs[directorProgDroverXdpVlan],
			TC:       programs[tcName(tcProgDroverTc)],
			HandOver: programs[tcName(tcProgTakeFromXdp)],
			Egress:   programs[tcName(tcProgLeaveByInterface)],
			Segments: programs[tcName(tcProgSendSegment)],
			Local:    programs[tcName(tcProgLeaveByLo)],
		},
	}}
}

// apply attaches the already loaded programs to each interface at its desired hook (w.Hooks), and detaches
// them everywhere else.
func (w *wiring) apply(maps *directorMaps) error {
	if err := describeDevices(maps, w.Hooks); err != nil {
		return err
	}

	if err := w.Connect(); err != nil {
		return err
	}

	return w.finish(maps)
}

// finish is the last step of changing hooks: it stores each interface's hook in the map "doors",
// and detaches the programs that are no longer needed.
func (w *wiring) finish(maps *directorMaps) error {
	if err := errors.Join(moveHostRules(maps), w.Hooks.Write(maps.Doors)); err != nil {
		return err
	}

	if err := describeVLANs(maps, w.Devices, w.Hooks); err != nil {
		return err
	}

	if err := w.DetachUnused(); err != nil {
		return err
	}

	err := errors.Join(
		attach.DetachLegacy(w.Folder),
		forgetPair(maps),
		w.trace(maps),
		forgetMissedFrames(maps.Cards),
	)
	if err != nil {
		return err
	}

	// Whether a driver accepts redirects depends on whether it runs XDP, which may just have changed.
	return describeDevices(maps, w.Hooks)
}

// trace starts watching for XDP frames that drivers refuse. A failure is only a warning, because forwarding by a sound
// driver does not depend on it.
func (w *wiring) trace(maps *directorMaps) error {
	if !w.Hooks.UseXDP() {
		return attach.DetachTraces(w.Folder)
	}

	if err := watchRefusals(w.Folder, maps); err != nil {
		w.Warnings = append(w.Warnings,
			"packets that a driver drops are not counted, and TC can't take over: "+err.Error())
	}

	return nil
}

// rewire switches the loaded data path from one set of hooks to another. On an error it restores the old set.
func (u upgrader) rewire(devices *pins.Devices, from, to attach.Hooks) (warnings []string, err error) {
	programs, err := u.pinnedPrograms()
	if err != nil {
		return nil, err
	}
	defer closePrograms(programs)

	maps, err := u.openMaps()
	if err != nil {
		return nil, err
	}
	defer maps.Close() //nolint:errcheck // pinned

	w := u.newWiring(programs, devices, to)
	if err := w.apply(maps); err != nil {
		w.Hooks = from
		return nil, errors.Join(err, w.apply(maps))
	}

	return w.Warnings, nil
}
