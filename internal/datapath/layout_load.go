package datapath

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/cilium/ebpf"
)

// loadLayouts parses the map definitions in the embedded BPF object. It skips the programs, which
// take most of the parsing time. That matters because every command needs these definitions when
// another version loaded the data path.
func loadLayouts() (*ebpf.CollectionSpec, error) {
	object := slices.Clone(_DirectorBytes)
	if err := dropPrograms(object); err != nil {
		return nil, fmt.Errorf("read the director's object: %w", err)
	}

	spec, err := ebpf.LoadCollectionSpecFromReader(bytes.NewReader(object))
	if err != nil {
		return nil, fmt.Errorf("read the maps of the director's object: %w", err)
	}

	return spec, nil
}

// dropPrograms blanks the ELF section headers for code, relocations and .BTF.ext, in place.
func dropPrograms(object []byte) error {
	var header elf.Header64
	if _, err := binary.Decode(object, binary.LittleEndian, &header); err != nil {
		return err
	}

	size := uint64(binary.Size(elf.Section64{}))
	section := func(i uint64) (place []byte, s elf.Section64, err error) {
		place = object[header.Shoff+i*size:][:size]
		_, err = binary.Decode(place, binary.LittleEndian, &s)
		return place, s, err
	}

	_, names, err := section(uint64(header.Shstrndx))
	if err != nil {
		return err
	}

	for i := range uint64(header.Shnum) {
		place, s, err := section(i)
		if err != nil {
			return err
		}

		lines := bytes.HasPrefix(object[names.Off+uint64(s.Name):], []byte(".BTF.ext\x00"))
		if lines || elf.SectionFlag(s.Flags)&elf.SHF_EXECINSTR != 0 || elf.SectionType(s.Type) == elf.SHT_REL {
			clear(place)
		}
	}

	return nil
}
