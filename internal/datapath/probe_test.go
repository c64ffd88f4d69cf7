package datapath

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/cilium/ebpf"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

// This kernel has all required features, and probing them takes no noticeable time.
func TestProbeKernel(t *testing.T) {
	links.NeedRoot(t)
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
	links.NeedRoot(t)
	if err := probeFlag(1 << 30); !errors.Is(err, ebpf.ErrNotSupported) {
		t.Errorf("an unknown flag: %v", err)
	}
}
