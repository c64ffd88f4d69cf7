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

	var result *Upgraded
	err := withFolder(func(f folder) error {
		unlock, err := f.lockLoaded()
		if err != nil {
			return err
		}
		defer unlock()

		// Another command may have unloaded the data path while this one waited for the lock.
		if !f.Ready() {
			return ErrNotLoaded
		}

		spec, err := loadDirector()
		if err != nil {
			return fmt.Errorf("read the director's object: %w", err)
		}

		result, err = upgrader{folder: f}.upgrade(spec, force)
		return err
	})
	if err != nil || result.Already {
		return result, err
	}

	// Older versions leave the source address of DR and NAT servers unset, and loadState sets it.
	return result, With(true, (*Table).loadState)
}

// upgrade replaces the running programs with the programs of spec. If the same programs and maps already run, it
// replaces them only if force is set. The caller holds the writers' lock.
func (u upgrader) upgrade(spec *ebpf.CollectionSpec, force bool) (*Upgraded, error) {
	// An interrupted upgrade is completed if it had pinned everything, and discarded otherwise.
	if err := u.resumeUpgrade(); err != nil {
		return nil, err
	}
	if err := u.dropNext(); err != nil {
		return nil, err
	}

	running, err := u.pinnedMaps()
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
	u.grow.enlarge(running, spec, changes)
	enlargeLRUMaps(running, spec, changes, cpus)

	samePrograms, err := u.runsThisVersion(spec)
	if err != nil {
		return nil, err
	}
	sameMaps := !slices.ContainsFunc(changes, MapChange.isDifferent)

	result := &Upgraded{Already: samePrograms && sameMaps && !force, Maps: changes}
	if !result.Already {
		result.Programs, err = u.replace(running, spec, changes)
		if err != nil {
			return nil, err
		}
	}

	// Even if nothing was replaced, the stored checksum may be another build's, or 0 after a kill.
	return result, u.finishUpgrade(spec)
}

// replace loads the new programs so that they use the running maps, and switches traffic to them.
func (u upgrader) replace(running mapSet, spec *ebpf.CollectionSpec, changes []MapChange) ([]ProgramChange, error) {
	_, attached, err := attach.ReadHooks(u.Folder)
	if err != nil {
		return nil, err
	}
	if !attached.UseXDP() && !u.addXDP {
		withoutXDP(spec)
	}

	objects, err := loadOver(running, spec, changes)
	if err != nil {
		return nil, err
	}
	defer objects.Close() //nolint:errcheck // the pins keep what is needed

	origins := running[directorMapOrigins]
	programs, err := addTC(objects, origins)
	if err != nil {
		return nil, err
	}
	defer closePrograms(programs)

	tags, err := u.comparePrograms(programs)
	if err != nil {
		return nil, err
	}

	// Copy the maps after all slow steps: whatever the old programs count after the copy is lost.
	if err := fillNewMaps(objects, running, spec, changes); err != nil {
		return nil, err
	}

	// The switch reads the hooks from their map, which an older version may not have had.
	err = errors.Join(
		attached.Write(objects.Doors),
		describeDevices(&objects.directorMaps, attached),
	)
	if err != nil {
		return nil, err
	}

	// Clear the old object's checksum, so that no command trusts it from here on.
	if err := setObjectSum(origins, 0); err != nil {
		return nil, err
	}

	if err := u.pinNext(objects, programs, changes); err != nil {
		return nil, errors.Join(err, u.dropNext())
	}

	return tags, u.switchOver()
}

// switchOver switches traffic to the new programs, and renames their pins over the old pins. It reverts to the old
// programs if an interface refuses. After any other error, the next command resumes the upgrade.
func (u upgrader) switchOver() error {
	err := u.activate()
	if errors.As(err, &connectError{}) {
		return errors.Join(err, u.revert())
	}
	if err != nil {
		return err
	}

	return u.promotePins()
}

// loadOver loads the new programs so that they use the running maps that changes marks as reused. Those maps keep
// their sizes. All other maps are created anew.
func loadOver(running mapSet, spec *ebpf.CollectionSpec, changes []MapChange) (*directorObjects, error) {
	reused := mapSet{}
	for _, c := range changes {
		if c.Action == mapReused {
			reused[c.Name] = running[c.Name]
			spec.Maps[c.Name].MaxEntries = running[c.Name].MaxEntries()
		}
	}

	// With another seed, the new programs would not find the existing connections.
	origin, err := readOrigin(running[directorMapOrigins])
	if err != nil {
		return nil, err
	}
	if err := setConstants(spec, origin.HashSeed); err != nil {
		return nil, err
	}

	return assignObjects(spec, reused)
}

// fillNewMaps initializes the maps that an upgrade has created.
func fillNewMaps(objects *directorObjects, running mapSet, spec *ebpf.CollectionSpec, changes []MapChange) error {
	if err := linkStages(objects); err != nil {
		return err
	}

	actions := map[string]string{}
	for _, c := range changes {
		actions[c.Name] = c.Action
	}

	for name, m := range taggedFields[*ebpf.Map](&objects.directorMaps) {
		if actions[name] != mapConverted {
			continue
		}
		if err := convertMap(name, *m, running, spec); err != nil {
			return err
		}
	}

	// The connections of a version without sets stay where they are: see bpf/table/inherit.h.
	if actions[directorMapSets] == mapCreated {
		if err := inheritEntries(&objects.directorMaps); err != nil {
			return err
		}
	}

	if actions[directorMapControls] == mapCreated {
		if err := setDefaults(objects.Controls); err != nil {
			return err
		}
	}

	return addTunes(objects.Controls)
}

// comparePrograms returns the tags of the pinned programs and of the new ones, in the order of their names.
func (u upgrader) comparePrograms(programs programSet) ([]ProgramChange, error) {
	old, err := u.pinnedPrograms()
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
		changes[name] = ProgramChange{Name: name, Old: changes[name].Old, New: info.Tag}
	}

	var sorted []ProgramChange
	for _, name := range slices.Sorted(maps.Keys(changes)) {
		sorted = append(sorted, changes[name])
	}

	return sorted, nil
}

// finishIfOurs finishes an upgrade that another process began, unless that was an upgrade to another version.
func (u upgrader) finishIfOurs() error {
	spec, err := loadDirector()
	if err != nil {
		return fmt.Errorf("read the director's object: %w", err)
	}

	ours, err := u.runsThisVersion(spec)
	if err != nil || !ours {
		return err
	}

	return u.finishUpgrade(spec)
}

// finishUpgrade unpins what this version no longer has. It then stores the checksum of this build's objects, by which
// later commands recognize the running version.
func (u upgrader) finishUpgrade(spec *ebpf.CollectionSpec) error {
	if err := u.unpinObsolete(spec); err != nil {
		return err
	}

	origins, err := ebpf.LoadPinnedMap(u.Pin(directorMapOrigins), nil)
	if err != nil {
		return fmt.Errorf("open the pinned map %s: %w", directorMapOrigins, err)
	}
	defer origins.Close()

	return setObjectSum(origins, objectSum())
}

// unpinObsolete unpins the maps and programs that this version no longer has.
func (u upgrader) unpinObsolete(spec *ebpf.CollectionSpec) error {
	ours, err := programSpecs(spec, u.hasXDP())
	if err != nil {
		return err
	}

	names, err := u.pinNames()
	if err != nil {
		return err
	}

	for _, name := range names {
		// ReadyPin is named after the XDP entry program, but must stay without XDP too.
		program, isProgram := strings.CutPrefix(name, programPrefix)
		obsoleteProgram := isProgram && ours[program] == nil && name != pins.ReadyPin
		obsoleteMap := isMapPin(name) && spec.Maps[name] == nil
		if !obsoleteProgram && !obsoleteMap {
			continue
		}

		if err := os.Remove(u.Pin(name)); err != nil {
			return fmt.Errorf("unpin %s: %w", name, err)
		}
		u.reached("unpin " + name)
	}

	return nil
}
