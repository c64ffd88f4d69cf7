package datapath

import (
	"path"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/asm"

	"github.com/drover-lvs/drover/internal/datapath/loader"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

// keepFences sets whether programs are loaded with their fences, until the test ends. Rigs get objects of their own.
func keepFences(t *testing.T, keep bool) {
	t.Helper()
	was := loader.KeepFences
	idle := idleObjects
	loader.KeepFences = keep
	idleObjects = nil

	t.Cleanup(func() {
		for _, objects := range idleObjects {
			must.NoError(t, objects.close())
		}
		loader.KeepFences = was
		idleObjects = idle
	})
}

// countFences counts the atomic operations on the stack. Only FENCE makes those.
func countFences(program asm.Instructions) (fences int) {
	for _, instruction := range program {
		if instruction.OpCode.Mode() == asm.AtomicMode && instruction.Dst == asm.RFP {
			fences++
		}
	}
	return fences
}

// translated returns the instructions that the verifier has left of a program.
func translated(t *testing.T, program *ebpf.Program) asm.Instructions {
	t.Helper()
	info, err := program.Info()
	must.NoError(t, err)
	instructions, err := info.Instructions()
	must.NoError(t, err)
	return instructions
}

// TestNoFenceOnAMD64: the loader recognizes every fence that the compiler has made.
func TestNoFenceOnAMD64(t *testing.T) {
	keepFences(t, false)
	specs, err := Specs()
	must.NoError(t, err)

	for object, spec := range specs {
		for name, program := range spec.Programs {
			loader.AdaptFences(program.Instructions)
			if left := countFences(program.Instructions); left > 0 {
				t.Errorf("%s, %s: %d fences are left", object, name, left)
			}
		}
	}
}

// TestFencesAreInPlace names the functions that publish or find an entry. No run on amd64 or in an
// emulator would notice if one of them lost its fence.
func TestFencesAreInPlace(t *testing.T) {
	spec, err := loadDirector()
	must.NoError(t, err)

	fenced := map[string]bool{}
	for _, program := range spec.Programs {
		var function string
		for i, instruction := range program.Instructions {
			if instruction.Symbol() != "" {
				function = instruction.Symbol()
			}
			if countFences(program.Instructions[i:i+1]) > 0 {
				fenced[function] = true
			}
		}
	}

	for _, function := range []string{
		"drover_xdp", "open_conn", "change_conn", "connect_server", "persist_template", "belongs", "pin", "loses_to",
		"evict", "expire", "end_half_open", "sweep_entry", "open_lane", "begin_sample", "note_sample", "follow_syn",
	} {
		if !fenced[function] {
			t.Errorf("%s has no fence", function)
		}
	}
}

// TestWithFences runs the programs as arm64 has them. It also compares what the kernel makes of them with and without
// fences: they must differ by the fences' own two instructions, and by nothing else.
func TestWithFences(t *testing.T) {
	need.Root(t)

	opcodes := func(program asm.Instructions) (all []asm.OpCode) {
		for i, instruction := range program {
			if countFences(program[i:min(i+2, len(program))]) == 0 {
				all = append(all, instruction.OpCode)
			}
		}
		return all
	}
	load := func(keep bool) asm.Instructions {
		keepFences(t, keep)
		spec, err := sizedSpec(minConnections)
		must.NoError(t, err)
		startSmall(spec, ebpf.MustPossibleCPU())
		must.NoError(t, setConstants(spec, 1))
		spec.Programs = map[string]*ebpf.ProgramSpec{directorProgDroverXdp: spec.Programs[directorProgDroverXdp]}

		loaded, err := loader.Load(spec, nil)
		must.NoError(t, err)
		defer loaded.Close()
		return translated(t, loaded.Programs[directorProgDroverXdp])
	}

	without, with := load(false), load(true)
	if countFences(without) != 0 || countFences(with) == 0 {
		t.Fatalf("%d fences on amd64, and %d on arm64", countFences(without), countFences(with))
	}
	if !slices.Equal(opcodes(without), opcodes(with)) {
		t.Errorf("%d instructions without fences, and %d beside the fences", len(without), len(opcodes(with)))
	}

	for _, test := range []func(*testing.T){TestForwardToServer, TestReplyToClient, TestQuickWholeConnection, TestPersistence} {
		name := runtime.FuncForPC(reflect.ValueOf(test).Pointer()).Name()
		t.Run(strings.TrimPrefix(path.Ext(name), ".Test"), test)
	}
}
