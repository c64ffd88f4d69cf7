package datapath

import (
	"fmt"

	"github.com/cilium/ebpf"
)

// convertMap fills a newly created map with the contents of the running map that it replaces.
func convertMap(name string, made *ebpf.Map, running map[string]*ebpf.Map, spec *ebpf.CollectionSpec) error {
	if made.Type() == ebpf.LRUHash {
		return copyCache(made, running[name])
	}

	if _, grows := growingMaps[name]; grows {
		return copyMap(made, running[name])
	}

	var err error
	switch name {
	case directorMapOrigins:
		err = copyOrigin(made, running[name], 0) // finishUpgrade records the object's checksum
	case directorMapOutcomes:
		err = convertOutcomes(made, running, spec)
	default:
		err = convertRows(made, running[name], spec.Maps[name])
	}

	if err != nil {
		return fmt.Errorf("convert map %s: %w", name, err)
	}

	return nil
}

// convertRows copies an array map row by row, keeping the fields that both layouts have.
func convertRows(made, running *ebpf.Map, ours *ebpf.MapSpec) error {
	_, value, err := typesOf(running)
	if err != nil {
		return err
	}
	if value == nil {
		return fmt.Errorf("the running map has no types")
	}

	copies := commonFields(fieldsOf(value), fieldsOf(ours.Value))
	for row := range min(made.MaxEntries(), running.MaxEntries()) {
		was, err := running.LookupBytes(row)
		if err != nil {
			return err
		}

		is := make([]byte, made.ValueSize())
		for _, c := range copies {
			copy(is[c.to:c.to+c.size], was[c.from:c.from+c.size])
		}

		if err := made.Put(row, is); err != nil {
			return err
		}
	}

	return nil
}

// A fieldCopy describes how to copy one field from an old struct layout to a new one. Offsets and size are in
// bytes.
type fieldCopy struct{ from, to, size uint32 }

func commonFields(running, ours []field) []fieldCopy {
	was := map[string]field{}
	for _, f := range running {
		was[f.name] = f
	}

	var copies []fieldCopy
	for _, f := range ours {
		if w, ok := was[f.name]; ok && w.kind == f.kind && !isPadding(f) {
			copies = append(copies, fieldCopy{w.offset, f.offset, f.size})
		}
	}

	return copies
}

// convertOutcomes copies the packet counters to the new map during an upgrade. It matches them by
// name, because versions may number them differently. Packets that the old programs count in the
// milliseconds until the switch are lost from the count.
func convertOutcomes(made *ebpf.Map, running map[string]*ebpf.Map, spec *ebpf.CollectionSpec) error {
	was, is, err := outcomeNumbers(running, spec)
	if err != nil {
		return err
	}

	for _, c := range commonFields(was, is) {
		var each []uint64
		if err := running[directorMapOutcomes].Lookup(c.from, &each); err != nil {
			return err
		}

		if err := made.Put(c.to, each); err != nil {
			return err
		}
	}

	return nil
}
