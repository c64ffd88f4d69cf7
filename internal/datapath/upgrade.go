package datapath

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/cilium/ebpf"

	"github.com/drover-lvs/drover/internal/datapath/attach"
	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// Upgraded is the result of Upgrade.
type Upgraded struct {
	Already  bool            `json:"already"` // the programs were this version's; nothing was done
	Programs []ProgramChange `json:"programs"`
	Maps     []MapChange     `json:"maps"`
}

// A ProgramChange holds a program's tag (the kernel's hash of its instructions) before and after an upgrade.
type ProgramChange struct {
	Name string `json:"name"`
	Old  string `json:"old"` // empty: it is new
	New  string `json:"new"` // empty: it is not in this version
}

// Upgrade replaces the running programs in the calling thread's network namespace with this version's. They keep using
// the same maps, and no packet bypasses them. If this version's programs already run, it does nothing unless force is
// set. Errors: ErrNotLoaded, and a LayoutError if this version can't take over a map.
func Upgrade(force bool) (*Upgraded, error) {
	if err := probeKernel(); err != nil {
		return nil, err
	}

	var done *Upgraded
	err := withFolder(func(f folder) error {
		unlock, err := f.lockLoaded()
		if err != nil {
			return err
		}
		defer unlock()

		if !f.Ready() {
			return ErrNotLoaded
		}

		spec, err := loadDirector()
		if err != nil {
			return fmt.Errorf("read the director's object: %w", err)
		}

		done, err = upgrader{folder: f}.upgrade(spec, force)
		return err
	})
	if err != nil || done.Already {
		return done, err
	}

	return done, With(true, (*Table).loadState) // older versions leave the source address of DR and NAT servers unset
}

// upgrade replaces the running BPF programs with those of spec, after it completes or discards an
// interrupted upgrade. If the same programs and maps already run, it replaces them only if force is
// set. The caller holds the writers' lock.
func (s upgrader) upgrade(spec *ebpf.CollectionSpec, force bool) (*Upgraded, error) {
	if err := s.resumeUpgrade(); err != nil {
		return nil, err
	}

	if err := s.dropNext(); err != nil {
		return nil, err
	}

	running, err := s.pinnedMaps()
	if err != nil {
		return nil, err
	}
	defer closeMaps(running)

	changes, err := planUpgrade(running, spec)
	if err != nil {
		return nil, err
	}

	cpus, err := ebpf.PossibleCPU()
	if err != nil {
		return nil, fmt.Errorf("count the CPUs: %w", err)
	}

	s.grow.enlarge(running, spec, changes)
	enlargeLRUMaps(running, spec, changes, cpus)

	same, err := s.runsThisVersion(spec)
	if err != nil {
		return nil, err
	}

	done := &Upgraded{Already: same && !force && !slices.ContainsFunc(changes, MapChange.isDifferent), Maps: changes}
	if !done.Already {
		if done.Programs, err = s.replace(running, spec, changes); err != nil {
			return nil, err
		}
	}

	return done, s.finishUpgrade(spec)
}

// replace loads the new programs so that they use the running maps, and switches traffic to them.
func (s upgrader) replace(running map[string]*ebpf.Map, spec *ebpf.CollectionSpec, changes []MapChange) ([]ProgramChange, error) {
	_, attached, err := attach.ReadHooks(s.Folder)
	if err != nil {
		return nil, err
	}
	if !attached.UseXDP() && !s.addXDP {
		withoutXDP(spec)
	}

	objects, err := loadOver(running, spec, changes)
	if err != nil {
		return nil, err
	}
	defer objects.Close() //nolint:errcheck // the pins keep what is needed

	programs, err := addTC(objects, running[directorMapOrigins])
	if err != nil {
		return nil, err
	}
	defer closePrograms(programs)

	tags, err := s.comparePrograms(programs)
	if err != nil {
		return nil, err
	}

	// Copy the maps after all slow steps: whatever the old programs count after the copy is lost.
	if err := s.fill(objects, running, spec, changes); err != nil {
		return nil, err
	}

	if err := errors.Join(attached.Write(objects.Doors), describeDevices(&objects.directorMaps, attached)); err != nil {
		return nil, err
	}

	// Clear the old object's checksum, so that no command trusts it from here on.
	if err := copyOrigin(running[directorMapOrigins], running[directorMapOrigins], 0); err != nil {
		return nil, err
	}

	if err := s.prepare(objects, programs, changes); err != nil {
		return nil, errors.Join(err, s.dropNext())
	}

	return tags, s.switchOver()
}

// switchOver switches traffic to the new programs, and renames their pins over the old ones. It
// reverts to the old programs if an interface refuses the new ones. After any other error, the next
// command resumes the upgrade.
func (s upgrader) switchOver() error {
	err := s.activate()
	if errors.As(err, &connectError{}) {
		return errors.Join(err, s.revert())
	}
	if err != nil {
		return err
	}

	return s.promotePins()
}

// loadOver loads the new version's programs so that they use each running map that is marked as
// reused in changes. Those maps keep their sizes; all others are created anew.
func loadOver(running map[string]*ebpf.Map, spec *ebpf.CollectionSpec, changes []MapChange) (*directorObjects, error) {
	reused := map[string]*ebpf.Map{}
	for _, c := range changes {
		if c.Action == mapReused {
			reused[c.Name] = running[c.Name]
			spec.Maps[c.Name].MaxEntries = running[c.Name].MaxEntries()
		}
	}

	origin, err := readOrigin(running[directorMapOrigins])
	if err != nil {
		return nil, err
	}

	if err := setConstants(spec, origin.HashSeed); err != nil {
		return nil, err
	}

	return assignObjects(spec, reused)
}

// fill initializes the maps that the upgrade created.
func (s upgrader) fill(objects *directorObjects, running map[string]*ebpf.Map, spec *ebpf.CollectionSpec, changes []MapChange) error {
	if err := linkStages(objects); err != nil {
		return err
	}

	made := map[string]string{}
	for _, c := range changes {
		made[c.Name] = c.Action
	}

	err := eachTagged(&objects.directorMaps, func(name string, m **ebpf.Map) error {
		if made[name] == mapConverted {
			return convertMap(name, *m, running, spec)
		}
		return nil
	})
	if err != nil {
		return err
	}

	if made[directorMapSets] == mapCreated {
		if err := inheritEntries(&objects.directorMaps); err != nil {
			return err
		}
	}

	if made[directorMapControls] == mapCreated {
		if err := setDefaults(objects.Controls); err != nil {
			return err
		}
	}

	return addTunes(objects.Controls)
}

// comparePrograms returns the tags of the pinned programs and of the new ones, in the order of their names.
func (s upgrader) comparePrograms(programs programSet) ([]ProgramChange, error) {
	old, err := s.pinnedPrograms()
	if err != nil {
		return nil, err
	}
	defer closePrograms(old)

	changes := map[string]ProgramChange{}
	for name, p := range old {
		info, err := p.Info()
		if err != nil {
			return nil, fmt.Errorf("look at program %s: %w", name, err)
		}
		changes[name] = ProgramChange{Name: name, Old: info.Tag}
	}

	for name, p := range programs {
		info, err := p.Info()
		if err != nil {
			return nil, fmt.Errorf("look at program %s: %w", name, err)
		}
		changes[name] = ProgramChange{name, changes[name].Old, info.Tag}
	}

	var sorted []ProgramChange
	for _, name := range slices.Sorted(maps.Keys(changes)) {
		sorted = append(sorted, changes[name])
	}

	return sorted, nil
}

// finishIfOurs finishes an upgrade that another process began, unless that was an upgrade to another version.
func (s upgrader) finishIfOurs() error {
	spec, err := loadDirector()
	if err != nil {
		return fmt.Errorf("read the director's object: %w", err)
	}

	if same, err := s.runsThisVersion(spec); err != nil || !same {
		return err
	}

	return s.finishUpgrade(spec)
}

// finishUpgrade unpins the maps and programs that this version no longer has. It then stores the
// checksum of this build's BPF objects in the map "origins", by which later commands recognize the
// running version.
func (s upgrader) finishUpgrade(spec *ebpf.CollectionSpec) error {
	ours, err := programSpecs(spec, s.hasXDP())
	if err != nil {
		return err
	}

	names, err := s.pinNames()
	if err != nil {
		return err
	}

	for _, name := range names {
		program, isProgram := strings.CutPrefix(name, programPrefix)
		gone := isProgram && ours[program] == nil && name != pins.ReadyPin || isMapPin(name) && spec.Maps[name] == nil
		if !gone {
			continue
		}

		if err := os.Remove(s.Pin(name)); err != nil {
			return fmt.Errorf("unpin %s: %w", name, err)
		}

		s.reached("unpin " + name)
	}

	origins, err := ebpf.LoadPinnedMap(s.Pin(directorMapOrigins), nil)
	if err != nil {
		return fmt.Errorf("open the pinned map %s: %w", directorMapOrigins, err)
	}
	defer origins.Close()

	return copyOrigin(origins, origins, objectSum())
}
