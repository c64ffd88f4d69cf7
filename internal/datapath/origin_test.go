package datapath

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"testing"

	"github.com/cilium/ebpf"
	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/test/must"
)

// TestObjectSum: the precomputed checksum matches the embedded objects.
func TestObjectSum(t *testing.T) {
	sum := sha256.Sum256(slices.Concat(_DirectorBytes, _TcBytes))
	if got, want := objectSum(), binary.LittleEndian.Uint64(sum[:]); got != want {
		t.Errorf("sum %#x, want %#x", got, want)
	}
}

// TestLayouts: without its programs the object has the same maps, of the same types.
func TestLayouts(t *testing.T) {
	whole, err := loadDirector()
	must.NoError(t, err)
	maps, err := loadLayouts()
	must.NoError(t, err)
	if len(maps.Programs) != 0 || len(maps.Maps) != len(whole.Maps) {
		t.Errorf("%d programs and %d maps, want none and %d", len(maps.Programs), len(maps.Maps), len(whole.Maps))
	}

	for name, want := range whole.Maps {
		got := maps.Maps[name]
		if got == nil {
			t.Errorf("map %s is not there", name)
			continue
		}

		shape := func(m *ebpf.MapSpec) []any {
			all := []any{m.Type, m.Flags, m.KeySize, m.ValueSize, m.MaxEntries}
			if m.Key != nil {
				all = append(all, fieldsOf(m.Key))
			}
			if m.Value != nil {
				all = append(all, fieldsOf(m.Value))
			}

			return all
		}

		if diff := cmp.Diff(shape(want), shape(got), cmp.AllowUnexported(field{})); diff != "" {
			t.Errorf("map %s (-whole +without programs):\n%s", name, diff)
		}
	}
}
