package datapath

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cilium/ebpf"

	"github.com/drover-lvs/drover/internal/datapath/loader"
	"github.com/drover-lvs/drover/internal/datapath/pins"
)

const programPrefix = "program_"

// loadCollection loads a BPF object into the kernel. Tests that send no packets replace it, to save
// the verifier's time.
var loadCollection = loader.Load

// A programSet holds the XDP and TC programs by name. The XDP programs are present only if an interface needs
// them.
type programSet map[string]*ebpf.Program

// isLegacy reports whether the programs belong to a version that predates the TC hook.
func (p programSet) isLegacy() bool { return p[tcProgDroverTc] == nil }

// tcName returns the key of a TC program in a programSet. It adds a prefix, because the stages have the same names in
// the XDP and TC objects.
func tcName(name string) string {
	if name == tcProgDroverTc {
		return name
	}
	return "tc_" + name
}

// withoutXDP removes the XDP programs from the director's spec. Only the programs of type syscall
// remain, which Go code runs directly. That halves the verifier's time.
func withoutXDP(spec *ebpf.CollectionSpec) {
	maps.DeleteFunc(spec.Programs, func(_ string, p *ebpf.ProgramSpec) bool { return p.Type != ebpf.Syscall })
}

// assignObjects loads the director's BPF programs and maps into the kernel, using the existing maps
// in reused instead of creating them. The fields of programs that were taken out of the spec stay
// nil.
func assignObjects(spec *ebpf.CollectionSpec, reused mapSet) (*directorObjects, error) {
	loaded, err := loadCollection(spec, reused)
	if err != nil {
		return nil, fmt.Errorf("load the programs: %w", err)
	}
	defer loaded.Close()

	var objects directorObjects
	for name, m := range taggedFields[*ebpf.Map](&objects.directorMaps) {
		*m = loaded.DetachMap(name)
	}

	for name, p := range taggedFields[*ebpf.Program](&objects.directorPrograms) {
		*p = loaded.DetachProgram(name)
	}

	return &objects, nil
}

// addTC loads the TC object so that it shares the director's maps, and returns the programs of both objects.
// The caller closes them.
func addTC(objects *directorObjects, origins *ebpf.Map) (programSet, error) {
	origin, err := readOrigin(origins)
	if err != nil {
		return nil, err
	}

	tc, err := loadTC(&objects.directorMaps, origin.HashSeed)
	if err != nil {
		return nil, err
	}

	set := programSet{}
	for name, p := range taggedFields[*ebpf.Program](tc) {
		set[tcName(name)] = *p
	}

	for name, p := range taggedFields[*ebpf.Program](&objects.directorPrograms) {
		if *p != nil {
			set[name] = *p
		}
	}

	return set, nil
}

// programSpecs returns the specs of this version's BPF programs by name, with the TC programs'
// names prefixed by tcName. It includes the XDP programs only if xdp is true.
func programSpecs(director *ebpf.CollectionSpec, xdp bool) (map[string]*ebpf.ProgramSpec, error) {
	tc, err := loadTc()
	if err != nil {
		return nil, fmt.Errorf("read the TC object: %w", err)
	}

	all := &ebpf.CollectionSpec{Programs: maps.Clone(director.Programs)}
	if !xdp {
		withoutXDP(all)
	}

	for name, p := range tc.Programs {
		all.Programs[tcName(name)] = p
	}

	return all.Programs, nil
}

// pinPrograms pins the programs, with a prefix before each pin's name. It creates pins.ReadyPin last, because every
// version takes that pin to mean that the load is complete.
func (u upgrader) pinPrograms(prefix string, programs programSet) error {
	for _, name := range slices.Sorted(maps.Keys(programs)) {
		if name == directorProgDroverXdp {
			continue // its pin is ReadyPin
		}

		if err := programs[name].Pin(u.Pin(prefix + programPrefix + name)); err != nil {
			return fmt.Errorf("pin the program %s: %w", name, err)
		}
		u.reached("pin " + programPrefix + name)
	}

	if err := programs.pinEntry(u.Pin(prefix + pins.ReadyPin)); err != nil {
		return fmt.Errorf("pin the entry: %w", err)
	}
	u.reached("pin all")

	return nil
}

// pinEntry pins the XDP entry program. Without XDP, it pins the TC entry program a second time.
func (p programSet) pinEntry(path string) error {
	entry := p[directorProgDroverXdp]
	if entry == nil {
		entry = p[tcProgDroverTc]
	}

	// Pinning the program itself would move its first pin.
	clone, err := entry.Clone()
	if err != nil {
		return err
	}
	defer clone.Close()

	return clone.Pin(path)
}

// pinnedPrograms opens all programs that are pinned, whatever version made them.
func (f folder) pinnedPrograms() (programSet, error) { return f.openPrograms(programPrefix) }

// openPrograms opens the pinned BPF programs whose pin names begin with one of the prefixes, and
// returns them by the rest of the name. If a program is pinned under several prefixes, the earliest
// in the list wins.
func (f folder) openPrograms(prefixes ...string) (programSet, error) {
	names, err := f.pinNames()
	if err != nil {
		return nil, err
	}

	opened := programSet{}
	for _, prefix := range prefixes {
		for _, pin := range names {
			name, ok := strings.CutPrefix(pin, prefix)
			if !ok || opened[name] != nil {
				continue
			}

			if opened[name], err = ebpf.LoadPinnedProgram(f.Pin(pin), nil); err != nil {
				closePrograms(opened)
				return nil, fmt.Errorf("open the pinned program %s: %w", name, err)
			}
		}
	}

	// Without XDP, ReadyPin holds the TC entry program under the name of the XDP entry program.
	if ready := opened[directorProgDroverXdp]; ready != nil && ready.Type() != ebpf.XDP {
		ready.Close()
		delete(opened, directorProgDroverXdp)
	}

	return opened, nil
}

// hasXDP reports whether the XDP programs are loaded.
func (f folder) hasXDP() bool {
	ready, err := ebpf.LoadPinnedProgram(f.Pin(pins.ReadyPin), nil)
	if err != nil {
		return false
	}
	defer ready.Close()
	return ready.Type() == ebpf.XDP
}

func closePrograms(opened programSet) {
	for _, p := range opened {
		_ = p.Close() // the pin keeps it alive; closing nil is safe
	}
}
