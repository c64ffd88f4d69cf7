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

	// nextReady goes first, so that no command resumes an upgrade that has lost some of its pins.
	for _, name := range slices.Backward(names) {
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

	last := []string{nextStages, nextReady}

	var names []string
	for _, name := range all {
		if strings.HasPrefix(name, nextPrefix) && !slices.Contains(last, name) {
			names = append(names, name)
		}
	}
	for _, name := range last {
		if slices.Contains(all, name) {
			names = append(names, name)
		}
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

func (u upgrader) reached(what string) {
	if u.step != nil {
		u.step(what)
	}
}

// resumeUpgrade completes an upgrade that was killed. The caller must hold the lock.
func (f folder) resumeUpgrade() error { return upgrader{folder: f}.resumeUpgrade() }

func (u upgrader) resumeUpgrade() error {
	if !u.hasNext() {
		return nil
	}

	if err := u.completeNext(); err != nil {
		return fmt.Errorf("carry on an upgrade that was interrupted: %w", err)
	}
	return nil
}

// completeNext repeats the steps that follow pinNext. Unlike switchOver, it can't revert: the killed command may have
// begun to rename the new pins over the old pins.
func (u upgrader) completeNext() error {
	if err := u.activate(); err != nil {
		return err
	}
	if err := u.promotePins(); err != nil {
		return err
	}

	return u.finishIfOurs()
}

// pinNext pins the new version's maps and programs beside the old version's.
func (u upgrader) pinNext(objects *directorObjects, programs programSet, changes []MapChange) error {
	isNew := map[string]bool{}
	for _, c := range changes {
		isNew[c.Name] = c.Action == mapCreated || c.Action == mapConverted
	}

	for name, m := range taggedFields[*ebpf.Map](&objects.directorMaps) {
		if !isNew[name] {
			continue
		}

		if err := (*m).Pin(u.Pin(nextPrefix + name)); err != nil {
			return fmt.Errorf("pin the new maps: %w", err)
		}
		u.reached("pin " + name)
	}

	return u.pinPrograms(nextPrefix, programs)
}

// A connectError is an upgrade failure that can still be rolled back: the old programs are still attached, or
// can be attached again.
type connectError struct{ error }

func (e connectError) Unwrap() error { return e.error }

// activate switches the interfaces' hooks, and the BPF timer that expires connections, to an upgrade's new
// programs. It is idempotent.
func (u upgrader) activate() error {
	// After a kill in promotePins, some of the new programs have their final names already.
	programs, err := u.openPrograms(nextPrefix+programPrefix, programPrefix)
	if err != nil {
		return err
	}
	defer closePrograms(programs)

	if err := u.attachNew(programs); err != nil {
		return err
	}

	// The new timer may change the table in ways that the old programs don't know.
	pins.WaitForPrograms()

	if err := startTimer(programs[directorProgStartTimer]); err != nil {
		return err
	}
	u.reached("timer")

	return nil
}

// attachNew attaches an upgrade's programs in place of the old programs. It returns a connectError if an interface
// refuses.
func (u upgrader) attachNew(programs programSet) error {
	if programs.isLegacy() {
		return attach.RunLegacy(u.Folder, programs[directorProgDroverXdp])
	}

	maps, err := u.openMapsOf(nextPrefix)
	if err != nil {
		return err
	}
	defer maps.Close() //nolint:errcheck // pinned

	devices, err := pins.ReadDevices()
	if err != nil {
		return err
	}

	hooks, err := attach.HooksIn(maps.Doors, devices)
	if err != nil {
		return err
	}

	// Another program may have detached XDP, and an upgrade must not reset a link by attaching it again.
	w := u.newWiring(programs, devices, hooks.WithoutResets(devices))
	if err := w.Connect(); err != nil {
		return connectError{err}
	}

	return w.finish(maps)
}

// revert switches the interfaces back to the old programs, which stay pinned until promotePins begins.
func (u upgrader) revert() error {
	programs, err := u.pinnedPrograms()
	if err != nil {
		return err
	}
	defer closePrograms(programs)

	if err := u.attachOld(programs); err != nil {
		return err
	}

	// Unpinning empties the new array of stages, so no packet may still be in the new programs.
	pins.WaitForPrograms()
	return u.dropNext()
}

// attachOld attaches the programs from before an upgrade again.
func (u upgrader) attachOld(programs programSet) error {
	if programs.isLegacy() {
		return attach.RunLegacy(u.Folder, programs[directorProgDroverXdp])
	}

	devices, hooks, err := attach.ReadHooks(u.Folder)
	if err != nil {
		return err
	}

	return u.newWiring(programs, devices, hooks).Connect()
}

// promotePins renames the new pins over the old pins, which releases the old maps and programs.
func (u upgrader) promotePins() error {
	// Renaming empties the old array of stages, so no packet may still be in the old programs.
	pins.WaitForPrograms()

	names, err := u.nextPins()
	if err != nil {
		return err
	}

	for _, name := range names {
		final := strings.TrimPrefix(name, nextPrefix)
		if err := os.Rename(u.Pin(name), u.Pin(final)); err != nil {
			return fmt.Errorf("rename the pin %s: %w", name, err)
		}
		u.reached("rename " + name)
	}

	return nil
}
