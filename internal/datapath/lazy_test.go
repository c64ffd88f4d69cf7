package datapath

import (
	"testing"

	"github.com/cilium/ebpf"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

// TestLazyArray: elements match the kernel's whichever is accessed first, and only the accessed parts are mapped.
func TestLazyArray(t *testing.T) {
	need.Root(t)

	type value [3]uint64 // neither a page nor a part is a multiple of it
	const entries = 20000
	m, err := ebpf.NewMap(&ebpf.MapSpec{
		Type: ebpf.Array, KeySize: 4, ValueSize: 24, MaxEntries: entries, Flags: unix.BPF_F_MMAPABLE,
	})
	must.NoError(t, err)
	defer m.Close()

	a, err := mapLazily[value](m)
	must.NoError(t, err)
	defer func() { must.NoError(t, a.close()) }()

	mapped := func() (n int) {
		for i := range a.parts {
			if a.parts[i].Load() {
				n++
			}
		}
		return n
	}

	per := uint32(a.perPart)
	for _, i := range []uint32{entries - 1, 0, per - 1, per, 2*per - 1} {
		must.NoError(t, m.Put(i, value{uint64(i), 1, 2}))
		if got := *a.at(i); got != (value{uint64(i), 1, 2}) {
			t.Errorf("element %d is %v", i, got)
		}

		a.at(i)[2] = 3
		var got value
		must.NoError(t, m.Lookup(i, &got))
		if got != (value{uint64(i), 1, 3}) {
			t.Errorf("element %d is %v in the map", i, got)
		}
	}

	if got := mapped(); got != 3 || len(a.parts) < 5 {
		t.Errorf("%d of %d parts are mapped, want 3", got, len(a.parts))
	}

	all := a.first(entries + 1)
	if len(all) != entries || all[per-1][2] != 3 || all[entries-1][0] != entries-1 {
		t.Errorf("%d elements, the last %v", len(all), all[entries-1])
	}
	if got := mapped(); got != len(a.parts) {
		t.Errorf("%d of %d parts are mapped after all were asked for", got, len(a.parts))
	}
}
