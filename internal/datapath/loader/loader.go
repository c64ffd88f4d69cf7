// Package loader loads the programs of a BPF object in parallel. The kernel's verifier takes most
// of the time of a load, and it checks each program on the CPU of the thread that submitted it.
package loader

import (
	"cmp"
	"fmt"
	"maps"
	"runtime"
	"slices"

	"github.com/cilium/ebpf"
	"golang.org/x/sync/errgroup"
)

// maxParallel is the most programs that are loaded at once. It limits the verifier's memory use on
// a machine with many CPUs. A higher limit would gain little, because loading takes at least as
// long as the largest program.
const maxParallel = 8

// Load loads the maps and programs of spec into the kernel, the programs in parallel. A map whose
// name is a key of reused is not created: the given map takes its place. The spec must not list
// programs in the initial contents of a map. On an error, nothing stays loaded.
func Load(spec *ebpf.CollectionSpec, reused map[string]*ebpf.Map) (*ebpf.Collection, error) {
	onlyMaps := *spec
	onlyMaps.Programs = nil

	loaded, err := ebpf.NewCollectionWithOptions(&onlyMaps, ebpf.CollectionOptions{MapReplacements: reused})
	if err != nil {
		return nil, err
	}

	// Start with the largest, so that it doesn't run alone at the end.
	names := slices.SortedFunc(maps.Keys(spec.Programs), func(a, b string) int {
		return cmp.Or(cmp.Compare(len(spec.Programs[b].Instructions), len(spec.Programs[a].Instructions)), cmp.Compare(a, b))
	})
	programs := make([]*ebpf.Program, len(names))
	var group errgroup.Group
	group.SetLimit(min(runtime.GOMAXPROCS(0), maxParallel))

	for i, name := range names {
		group.Go(func() (err error) {
			if programs[i], err = loadProgram(spec.Programs[name], loaded.Maps); err != nil {
				return fmt.Errorf("program %s: %w", name, err)
			}
			return nil
		})
	}

	err = group.Wait()
	for i, name := range names {
		if programs[i] != nil {
			loaded.Programs[name] = programs[i]
		}
	}
	if err != nil {
		loaded.Close()
		return nil, err
	}

	return loaded, nil
}

// loadProgram points a copy of the program at the loaded maps, and loads it.
func loadProgram(spec *ebpf.ProgramSpec, loaded map[string]*ebpf.Map) (*ebpf.Program, error) {
	spec = spec.Copy()
	AdaptFences(spec.Instructions)

	for i := range spec.Instructions {
		instruction := &spec.Instructions[i]
		name := instruction.Reference()
		if !instruction.IsLoadFromMap() || name == "" {
			continue
		}

		m := loaded[name]
		if m == nil {
			return nil, fmt.Errorf("missing map %s", name)
		}

		if err := instruction.AssociateMap(m); err != nil {
			return nil, fmt.Errorf("map %s: %w", name, err)
		}
	}

	return ebpf.NewProgram(spec)
}
