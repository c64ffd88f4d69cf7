package datapath

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/cilium/ebpf"

	"github.com/drover-lvs/drover/internal/datapath/attach"
	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// The pins of an upgrade in progress have the prefix "next_". They are created and renamed in an order that lets the
// next command resume after a kill at any point:
//
//  1. Pin next_X for all new maps and programs, nextReady last.
//     Nothing runs them yet. Without nextReady they are garbage.
//  2. Switch the hooks one by one, then the timer.
//     Old and new programs run, each with its own stages.
//  3. Rename next_X to X, with next_stages and then nextReady last.
//     Only the new programs run.
//
// A program array is emptied when its last pin goes, so the old array stays pinned until no packet can still be in the
// old programs.
const (
	nextPrefix = "next_"
	nextReady  = nextPrefix + pins.ReadyPin
	nextStages = nextPrefix + directorMapStages
)

// hasNext reports whether an upgrade has been prepared but not finished.
func (f folder) hasNext() bool {
	_, err := os.Stat(f.Pin(nextReady))
	return err == nil
}

// dropNext removes the pins of an upgrade that was killed early or can't be activated.
func (f folder) dropNext() error {
	names, err := f.nextPins()
	if err != nil {
		return err
	}

	slices.Reverse(names) // nextReady first
	for _, name := range names {
		if err := os.Remove(f.Pin(name)); err != nil {
			return fmt.Errorf("unpin %s: %w", name, err)
		}
	}

	return nil
}

// nextPins returns the names of the upgrade's pins, in the order in which they must be renamed.
func (f folder) nextPins() ([]string, error) {
	all, err := f.pinNames()
	if err != nil {
		return nil, err
	}

	var names []string
	for _, last := range []bool{false, true} {
		for _, name := range all {
			if strings.HasPrefix(name, nextPrefix) && (name == nextStages || name == nextReady) == last {
				names = append(names, name)
			}
		}
	}

	if i := slices.Index(names, nextReady); i >= 0 {
		names = append(slices.Delete(names, i, i+1), nextReady)
	}

	return names, nil
}

// An upgrader replaces the running programs with new ones, which it first pins beside them.
type upgrader struct {
	folder
	step   func(done string) // lets tests stop after a step; may be nil
	addXDP bool              // load the programs for XDP although no interface uses them yet
	grow   mapGroup          // the map groups to enlarge to full size
}

func (s upgrader) reached(what string) {
	if s.step != nil {
		s.step(what)
	}
}

// resumeUpgrade completes an upgrade that was killed. The caller must hold the lock.
func (f folder) resumeUpgrade() error { return upgrader{folder: f}.resumeUpgrade() }

func (s upgrader) resumeUpgrade() error {
	if !s.hasNext() {
		return nil
	}

	err := s.activate()
	if err == nil {
		err = s.promotePins()
	}
	if err == nil {
		err = s.finishIfOurs()
	}
	if err != nil {
		return fmt.Errorf("carry on an upgrade that was interrupted: %w", err)
	}

	return nil
}

// prepare pins the new version's maps and programs next to the old ones.
func (s upgrader) prepare(objects *directorObjects, programs programSet, changes []MapChange) error {
	made := map[string]bool{}
	for _, c := range changes {
		made[c.Name] = c.Action == mapCreated || c.Action == mapConverted
	}

	err := eachTagged(&objects.directorMaps, func(name string, m **ebpf.Map) error {
		if !made[name] {
			return nil
		}

		defer s.reached("pin " + name)

		return (*m).Pin(s.Pin(nextPrefix + name))
	})
	if err != nil {
		return fmt.Errorf("pin the new maps: %w", err)
	}

	return s.pinPrograms(nextPrefix, programs)
}

// A connectError is an upgrade failure that can still be rolled back: the old programs are still attached, or
// can be attached again.
type connectError struct{ error }

func (e connectError) Unwrap() error { return e.error }

// activate switches the interfaces' hooks, and the BPF timer that expires connections, to an upgrade's new
// programs. It is idempotent.
func (s upgrader) activate() error {
	programs, err := s.openPrograms(nextPrefix+programPrefix, programPrefix)
	if err != nil {
		return err
	}
	defer closePrograms(programs)

	if programs[tcProgDroverTc] == nil {
		err = attach.RunLegacy(s.Folder, programs[directorProgDroverXdp])
	} else {
		err = s.wire(programs)
	}
	if err != nil {
		return err
	}

	pins.WaitForPrograms() // the new timer may change the table in ways that the old programs don't know
	if err := startTimer(programs[directorProgStartTimer]); err != nil {
		return err
	}

	s.reached("timer")
	return nil
}

func (s upgrader) wire(programs programSet) error {
	maps, err := s.openMapsOf(nextPrefix)
	if err != nil {
		return err
	}
	defer maps.Close() //nolint:errcheck // pinned
	w := s.newWiring(programs, nil, nil)
	if w.Devices, err = pins.ReadDevices(); err != nil {
		return err
	}
	if w.Hooks, err = attach.HooksIn(maps.Doors, w.Devices); err != nil {
		return err
	}
	w.Hooks = w.Hooks.WithoutResets(w.Devices) // XDP may have been detached behind our back

	if err := w.Connect(); err != nil {
		return connectError{err}
	}
	return w.finish(maps)
}

// revert switches the interfaces back to the old programs, which stay pinned until promotePins begins.
func (s upgrader) revert() error {
	programs, err := s.pinnedPrograms()
	if err != nil {
		return err
	}
	defer closePrograms(programs)

	w := s.newWiring(programs, nil, nil)
	if programs[tcProgDroverTc] == nil {
		err = attach.RunLegacy(s.Folder, programs[directorProgDroverXdp])
	} else {
		w.Devices, w.Hooks, err = attach.ReadHooks(s.Folder)
		if err == nil {
			err = w.Connect()
		}
	}

	if err != nil {
		return err
	}

	pins.WaitForPrograms()
	return s.dropNext()
}

// promotePins renames the new pins over the old ones, which releases the old maps and programs.
func (s upgrader) promotePins() error {
	pins.WaitForPrograms()

	names, err := s.nextPins()
	if err != nil {
		return err
	}

	for _, name := range names {
		if err := os.Rename(s.Pin(name), s.Pin(strings.TrimPrefix(name, nextPrefix))); err != nil {
			return fmt.Errorf("rename the pin %s: %w", name, err)
		}
		s.reached("rename " + name)
	}

	return nil
}
