package datapath

import (
	"errors"
	"math/bits"
	"testing"

	"github.com/cilium/ebpf"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

const mebibyte = 1 << 20

// mapBytes computes the memory that the kernel takes for an empty map, with that many possible CPUs.
func mapBytes(m *ebpf.MapSpec, cpus int) int {
	const pointer, bucket, elementHead = 8, 16, 48
	entries := int(m.MaxEntries)
	key := roundUp(int(m.KeySize), 8)
	value := roundUp(int(m.ValueSize), 8)
	buckets := bucket << bits.Len(uint(entries-1))

	switch {
	case m.Type == ebpf.RingBuf:
		return entries
	case m.Type == ebpf.PerCPUArray:
		return entries * (pointer + value*cpus)
	case m.Type == ebpf.Array, m.Type == ebpf.ProgramArray:
		return entries * value
	case m.Flags&unix.BPF_F_NO_PREALLOC != 0:
		return buckets
	default:
		return buckets + entries*(elementHead+key+value)
	}
}

// specFor returns the maps of a new data path on a machine with that many possible CPUs.
func specFor(t *testing.T, cpus int) *ebpf.CollectionSpec {
	t.Helper()

	spec, err := loadLayouts()
	must.NoError(t, err)
	spec.Maps[directorMapLanes].MaxEntries = lanesFor(DefaultConnections, cpus)
	spec.Maps[directorMapCpuBatches].MaxEntries = uint32(cpus)
	sizeLRUMaps(spec, cpus)
	startSmall(spec, cpus)

	return spec
}

// TestMapBytes compares the formula with the kernel's own figures.
func TestMapBytes(t *testing.T) {
	need.Root(t)
	const bookkeeping = 32 << 10
	cpus := ebpf.MustPossibleCPU()

	for name, spec := range specFor(t, cpus).Maps {
		m, err := ebpf.NewMap(spec)
		must.NoError(t, err)
		info, err := m.Info()
		must.NoError(t, errors.Join(err, m.Close()))
		reported, _ := info.Memlock()

		// Before Linux 6.4 the figure is a guess: as if the map were full, and for one CPU.
		if reported == uint64(roundUp(roundUp(int(spec.KeySize+spec.ValueSize), 8)*int(spec.MaxEntries), unix.Getpagesize())) {
			continue
		}
		if computed := mapBytes(spec, cpus); max(computed-int(reported), int(reported)-computed) > computed/50+bookkeeping {
			t.Errorf("%s: computed %d bytes, and the kernel reports %d", name, computed, reported)
		}
	}
}

// TestMemoryWithManyCPUs: 2,000 servers fit beside the 2,000 that a restore replaces, without the
// counters for all possible servers. Every other group has grown, apart from the rows that belong
// to the entries of the connection table.
func TestMemoryWithManyCPUs(t *testing.T) {
	const cpus, servers, limit = 256, 2000, 512 * mebibyte
	spec := specFor(t, cpus)
	if room := spec.Maps[directorMapDests].MaxEntries - 1; room < 2*servers {
		t.Errorf("the maps grow with more than %d servers", room)
	}

	for name, g := range growingMaps {
		if g.group != groupServerMaps && g.full != perConnection {
			spec.Maps[name].MaxEntries = g.full
		}
	}
	spec.Maps[directorMapReplicaSets].MaxEntries = lruEntries(spec.Maps[directorMapReplicaSets], cpus)

	var total int
	for _, m := range spec.Maps {
		total += mapBytes(m, cpus)
	}
	t.Logf("%d MiB", total/mebibyte)
	if total >= limit {
		t.Errorf("the maps take %d MiB, want less than %d", total/mebibyte, limit/mebibyte)
	}
}

func TestLRUMapsOutlastBatches(t *testing.T) {
	declared, err := loadLayouts()
	must.NoError(t, err)

	for _, cpus := range []int{2, 8, 32, 256, 512} {
		for name, m := range specFor(t, cpus).Maps {
			if m.Type != ebpf.LRUHash || name == directorMapRefusals || name == directorMapReplicaSets {
				continue
			}

			want := int(declared.Maps[name].MaxEntries / 2)
			if usable := int(m.MaxEntries) - 128*cpus; usable < want {
				t.Errorf("%d CPUs: %s may evict at %d entries, want at least %d", cpus, name, usable, want)
			}
			if cpus == 2 && m.MaxEntries != declared.Maps[name].MaxEntries {
				t.Errorf("2 CPUs: %s has %d entries, want the declared size", name, m.MaxEntries)
			}
		}
	}
}

// TestUpgradeEnlargesLRUMaps: an older version's map is replaced by a larger copy, unless it is large enough or unused.
func TestUpgradeEnlargesLRUMaps(t *testing.T) {
	need.Root(t)
	const cpus, declared, enlarged = 32, 1024, 512 + 32*128

	for _, row := range []struct {
		name    string
		running uint32
		want    string
	}{
		{"too small", declared, mapConverted},
		{"large enough", enlarged, mapReused},
		{"not grown", 1, mapReused},
	} {
		t.Run(row.name, func(t *testing.T) {
			ours := &ebpf.MapSpec{Type: ebpf.LRUHash, KeySize: 4, ValueSize: 4, MaxEntries: row.running}
			old, err := ebpf.NewMap(ours)
			must.NoError(t, err)
			defer old.Close()
			must.NoError(t, old.Put(uint32(77777), uint32(7)))

			ours.MaxEntries = declared
			running := map[string]*ebpf.Map{directorMapPaths: old}
			spec := &ebpf.CollectionSpec{Maps: map[string]*ebpf.MapSpec{directorMapPaths: ours}}
			changes := []MapChange{{Name: directorMapPaths, Action: mapReused}}
			enlargeLRUMaps(running, spec, changes, cpus)
			if changes[0].Action != row.want || ours.MaxEntries != enlarged {
				t.Fatalf("%+v with %d entries, want %s with %d", changes[0], ours.MaxEntries, row.want, enlarged)
			}

			made, err := ebpf.NewMap(ours)
			must.NoError(t, err)
			defer made.Close()
			must.NoError(t, convertMap(directorMapPaths, made, running, spec))
			var value uint32
			if err := made.Lookup(uint32(77777), &value); err != nil || value != 7 {
				t.Errorf("the copy has %d, %v; want 7", value, err)
			}
		})
	}
}
