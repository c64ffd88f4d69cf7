package datapath

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/asm"
	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/datapath/loader"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

// This kernel has all required features, and probing them takes no noticeable time.
func TestProbeKernel(t *testing.T) {
	need.Root(t)
	start := time.Now()
	must.NoError(t, probeKernel())
	t.Logf("%v", time.Since(start))
}

func TestProbeFeatures(t *testing.T) {
	answer := func(err error) func() error { return func() error { return err } }
	tests := []struct {
		name string
		list []feature
		want string
	}{
		{"all there", []feature{{"A", "a", answer(nil)}}, ""},
		{"a line each", []feature{
			{"A", "a", answer(ebpf.ErrNotSupported)},
			{"B", "b", answer(nil)},
			{"C", "c", answer(fmt.Errorf("load: %w", ebpf.ErrNotSupported))},
		}, "the kernel lacks A (needed for a); Linux 6.1 has it\nthe kernel lacks C (needed for c); Linux 6.1 has it"},
		{
			"no answer",
			[]feature{{"A", "a", answer(unix.ENOMEM)}},
			"probe the kernel for A (needed for a): cannot allocate memory",
		},
		{
			"not allowed",
			[]feature{{"A", "a", answer(ebpf.ErrNotSupported)}, {"B", "b", answer(unix.EPERM)}},
			"Permission denied (you must be root): the kernel does not let this process use B",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			got := ""
			if err := probeFeatures(test.list); err != nil {
				got = err.Error()
			}
			if got != test.want {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}

// What a kernel does not know must come out as not supported, whatever this one knows.
func TestProbeProgramOfUnknownFlag(t *testing.T) {
	need.Root(t)
	if err := probeFlag(1 << 30); !errors.Is(err, ebpf.ErrNotSupported) {
		t.Errorf("an unknown flag: %v", err)
	}
}

// TestProbesCoverObjects fails when the programs begin to use something that is not probed, or stop using a helper. The
// tracepoints' object is left out, because the data path loads without it.
func TestProbesCoverObjects(t *testing.T) {
	specs, err := Specs()
	must.NoError(t, err)
	delete(specs, "refusals")
	objects := slices.Collect(maps.Values(specs))

	called := loader.Helpers(objects...)
	for programType, helpers := range called {
		called[programType] = slices.DeleteFunc(helpers, func(h asm.BuiltinFunc) bool {
			return strings.Contains(h.String(), "Syncookie") // see requireSynCookies
		})
	}
	anyOrder := cmpopts.SortSlices(func(a, b asm.BuiltinFunc) bool { return a < b })
	if diff := cmp.Diff(called, requiredHelpers, anyOrder); diff != "" {
		t.Errorf("correct requiredHelpers (-called +probed):\n%s", diff)
	}

	for _, object := range objects {
		for name, m := range object.Maps {
			probedFlags := uint32(unix.BPF_F_MMAPABLE | unix.BPF_F_NO_PREALLOC | unix.BPF_F_RDONLY_PROG) // the first is the newest
			if !slices.Contains(requiredMapTypes, m.Type) || m.Flags&^probedFlags != 0 {
				t.Errorf("map %s: no probe for the type %v with the flags %#x", name, m.Type, m.Flags)
			}
		}

		for name, p := range object.Programs {
			if slices.ContainsFunc(p.Instructions, func(i asm.Instruction) bool { return i.IsKfuncCall() }) {
				t.Errorf("program %s: no probe for its kfuncs", name)
			}
		}
	}
}

// TestLacksOneHelper: Linux 5.18 has all basic features, but can't load the timer.
func TestLacksOneHelper(t *testing.T) {
	linux518 := func(_ ebpf.ProgramType, helper asm.BuiltinFunc) error {
		if helper > asm.FnKptrXchg {
			return ebpf.ErrNotSupported
		}
		return nil
	}

	const want = "bpf_map_lookup_percpu_elem"
	if got := firstLacking(helperFeatures(linux518)); got != want {
		t.Errorf("it lacks %q, want %q", got, want)
	}
	if !slices.ContainsFunc(kernelFeatures, func(f feature) bool { return f.name == want }) {
		t.Errorf("the kernel is not probed for %s", want)
	}
}
