package datapath

import (
	"fmt"

	"github.com/cilium/ebpf"
)

// convertMap fills a newly created map with the contents of the running map that it replaces.
func convertMap(name string, to *ebpf.Map, running mapSet, spec *ebpf.CollectionSpec) error {
	if to.Type() == ebpf.LRUHash {
		return copyCache(to, running[name])
	}

	if _, grows := growingMaps[name]; grows {
		return copyMap(to, running[name])
	}

	var err error
	switch name {
	case directorMapOrigins:
		err = copyOrigin(to, running[name], 0) // finishUpgrade records the object's checksum
	case directorMapOutcomes:
		err = convertOutcomes(to, running, spec)
	default:
		err = convertRows(to, running[name], spec.Maps[name])
	}

	if err != nil {
		return fmt.Errorf("convert map %s: %w", name, err)
	}

	return nil
}

// convertRows copies an array map row by row, keeping the fields that both layouts have.
func convertRows(to, running *ebpf.Map, ours *ebpf.MapSpec) error {
	_, value, err := typesOf(running)
	if err != nil {
		return err
	}
	if value == nil {
		return fmt.Errorf("the running map has no types")
	}

	copies := commonFields(fieldsOf(value), fieldsOf(ours.Value))
	for row := range min(to.MaxEntries(), running.MaxEntries()) {
		oldValue, err := running.LookupBytes(row)
		if err != nil {
			return err
		}

		newValue := make([]byte, to.ValueSize())
		for _, c := range copies {
			copy(newValue[c.to:c.to+c.size], oldValue[c.from:c.from+c.size])
		}

		if err := to.Put(row, newValue); err != nil {
			return err
		}
	}

	return nil
}

// A fieldCopy describes how to copy one field from an old struct layout to a new one. Offsets and size are in
// bytes.
type fieldCopy struct{ from, to, size uint32 }

// commonFields returns a fieldCopy for each field that has the same name and type in both layouts.
func commonFields(running, ours []field) []fieldCopy {
	runningByName := fieldsByName(running)

	var copies []fieldCopy
	for _, f := range ours {
		old, known := runningByName[f.name]
		if known && old.kind == f.kind && !isPadding(f) {
			copies = append(copies, fieldCopy{from: old.offset, to: f.offset, size: f.size})
		}
	}

	return copies
}

// convertOutcomes copies the packet counters to the new map during an upgrade. It matches them by
// name, because versions may number them differently. Packets that the old programs count in the
// milliseconds until the switch are lost from the count.
func convertOutcomes(to *ebpf.Map, running mapSet, spec *ebpf.CollectionSpec) error {
	old, ours, err := outcomeNumbers(running, spec)
	if err != nil {
		return err
	}

	for _, c := range commonFields(old, ours) {
		var perCPU []uint64
		if err := running[directorMapOutcomes].Lookup(c.from, &perCPU); err != nil {
			return err
		}

		if err := to.Put(c.to, perCPU); err != nil {
			return err
		}
	}

	return nil
}
