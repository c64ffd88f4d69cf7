//go:build kernel61

package kernel

import (
	"errors"
	"maps"
	"slices"
	"testing"

	"github.com/cilium/ebpf"

	"github.com/drover-lvs/drover/internal/agent/realserver"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/loader"
	"github.com/drover-lvs/drover/test/must"
)

// maxVerified bounds the instructions that the verifier walks through for one program. It gives up at
// 1,000,000 (BPF_COMPLEXITY_LIMIT_INSNS, linux/bpf.h), and what a compiler's next version adds must fit.
const maxVerified = 300_000

// TestObjects loads every program of every object and reports how hard it is to verify.
func TestObjects(t *testing.T) { testObjects(t) }

// TestObjectsWithFences loads the programs as arm64 has them.
func TestObjectsWithFences(t *testing.T) {
	defer func(was bool) { loader.KeepFences = was }(loader.KeepFences)
	loader.KeepFences = true
	testObjects(t)
}

func testObjects(t *testing.T) {
	specs, err := datapath.Specs()
	must.NoError(t, err)
	servers, err := realserver.Specs()
	must.NoError(t, err)
	maps.Copy(specs, servers)
	if len(specs) == 0 {
		t.Fatal("the data path has no objects")
	}

	for _, object := range slices.Sorted(maps.Keys(specs)) {
		if len(specs[object].Programs) == 0 {
			t.Errorf("object %s has no programs", object)
		}
		t.Run(object, func(t *testing.T) { testObject(t, specs[object]) })
	}
}

func testObject(t *testing.T, object *ebpf.CollectionSpec) {
	loaded, err := loader.Load(unpinned(object), nil)
	if verifier := (*ebpf.VerifierError)(nil); errors.As(err, &verifier) {
		t.Fatalf("%v\n%-20v", err, verifier)
	}

	must.NoError(t, err)
	defer loaded.Close()

	for _, name := range slices.Sorted(maps.Keys(object.Programs)) {
		verified := verifiedInstructions(t, loaded.Programs[name])
		t.Logf("%7d verified instructions: %s", verified, name)
		if verified >= maxVerified {
			t.Errorf("%s: %d verified instructions, want fewer than %d", name, verified, maxVerified)
		}
	}
}

// unpinned returns a copy of the object with nothing that outlives the test.
func unpinned(object *ebpf.CollectionSpec) *ebpf.CollectionSpec {
	spec := object.Copy()
	for _, m := range spec.Maps {
		m.Pinning = ebpf.PinNone
		if m.Type == ebpf.Array { // clearing the memory takes longer than verifying
			m.MaxEntries = min(m.MaxEntries, 1<<12)
		}
		if m.Type == ebpf.ProgramArray {
			m.Contents = nil // the loader takes none, and nothing runs
		}
	}

	return spec
}

func verifiedInstructions(t *testing.T, program *ebpf.Program) uint32 {
	t.Helper()

	info, err := program.Info()
	if err != nil {
		t.Fatalf("read program info: %v", err)
	}

	verified, ok := info.VerifiedInstructions()
	if !ok || verified == 0 {
		t.Fatalf("the kernel does not tell the verified instructions of %v", program)
	}

	return verified
}
