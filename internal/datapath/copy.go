package datapath

import (
	"bytes"
	"fmt"

	"github.com/cilium/ebpf"
	"golang.org/x/sys/unix"
)

// copyMaps loads a private copy of the programs and maps, without the counters and per-packet state. The copy's timer
// does not run, and nothing is attached or pinned.
func (t *Table) copyMaps() (*directorObjects, error) {
	spec, err := loadDirector()
	if err != nil {
		return nil, fmt.Errorf("read the director's object: %w", err)
	}
	withoutXDP(spec)

	// The copy needs the same sizes and hash seed to find the same connections.
	running := mapSet{}
	for name, m := range taggedFields[*ebpf.Map](t.maps) {
		running[name] = *m
	}
	for name, m := range running {
		if spec.Maps[name] != nil && m.Type() != ebpf.ProgramArray {
			spec.Maps[name].MaxEntries = m.MaxEntries()
		}
	}

	origin, err := readOrigin(t.maps.Origins)
	if err != nil {
		return nil, err
	}

	return makeObjects(spec, origin.HashSeed, func(copies *directorMaps) error {
		for name, m := range taggedFields[*ebpf.Map](copies) {
			if err := copyMap(*m, running[name]); err != nil {
				return fmt.Errorf("copy map %s: %w", name, err)
			}
		}
		return nil
	})
}

// copyMap copies the contents of an array or hash map. It leaves other kinds of maps empty.
func copyMap(to, from *ebpf.Map) error {
	info, err := from.Info()
	if err != nil {
		return err
	}

	switch from.Type() {
	case ebpf.Hash, ebpf.LRUHash:
		return copyEntries(to, from)

	case ebpf.Array:
		if info.Flags&unix.BPF_F_MMAPABLE != 0 {
			return copyMemory(to, from)
		}
		if !holdsTimer(from) {
			return copyEntries(to, from)
		}
	}

	return nil
}

// holdsTimer reports whether m holds the BPF timer. User space must not touch that value.
func holdsTimer(m *ebpf.Map) bool {
	info, err := m.Info()
	return err == nil && info.Name == directorMapTimers
}

func copyEntries(to, from *ebpf.Map) error {
	var key, value []byte
	all := from.Iterate()
	for all.Next(&key, &value) {
		if err := to.Put(key, value); err != nil {
			return err
		}
	}

	return all.Err()
}

// copyMemory copies only the pages that are not zero. It maps both arrays itself: with ebpf.Map.Memory, a daemon would
// keep the copy in the kernel until its next garbage collection.
func copyMemory(to, from *ebpf.Map) error {
	const page = 4096
	stride := (from.ValueSize() + 7) &^ 7 // the kernel aligns values to 8 bytes
	size := int(stride) * int(from.MaxEntries())
	source, err := unix.Mmap(from.FD(), 0, size, unix.PROT_READ, unix.MAP_SHARED)
	if err != nil {
		return err
	}
	defer unix.Munmap(source) //nolint:errcheck // only read

	target, err := unix.Mmap(to.FD(), 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if err != nil {
		return err
	}

	zeros := make([]byte, page)
	for at := 0; at < size; at += page {
		if part := source[at:min(at+page, size)]; !bytes.Equal(part, zeros[:len(part)]) {
			copy(target[at:], part)
		}
	}

	return unix.Munmap(target)
}
