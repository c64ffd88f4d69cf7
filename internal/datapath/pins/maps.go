package pins

import (
	"fmt"

	"github.com/cilium/ebpf"
)

// ReadUint32Map reads a BPF hash map with 32-bit keys and values.
func ReadUint32Map(m *ebpf.Map) (map[uint32]uint32, error) {
	all := map[uint32]uint32{}
	var key, value uint32
	entries := m.Iterate()
	for entries.Next(&key, &value) {
		all[key] = value
	}

	if err := entries.Err(); err != nil {
		return nil, fmt.Errorf("read map %s: %w", m, err)
	}

	return all, nil
}

// WriteUint32Map makes a BPF hash map with 32-bit keys and values hold exactly the entries in want.
func WriteUint32Map(m *ebpf.Map, want map[uint32]uint32) error {
	have, err := ReadUint32Map(m)
	for key := range have {
		if _, ok := want[key]; !ok && err == nil {
			err = m.Delete(key)
		}
	}

	for key, value := range want {
		if have[key] != value && err == nil {
			err = m.Put(key, value)
		}
	}
	if err != nil {
		return fmt.Errorf("write map %s: %w", m, err)
	}

	return nil
}
