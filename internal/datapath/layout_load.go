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
	var file elf.Header64
	if _, err := binary.Decode(object, binary.LittleEndian, &file); err != nil {
		return err
	}

	size := uint64(binary.Size(elf.Section64{}))
	sectionHeader := func(i uint64) (raw []byte, section elf.Section64, err error) {
		raw = object[file.Shoff+i*size:][:size]
		_, err = binary.Decode(raw, binary.LittleEndian, &section)
		return raw, section, err
	}

	_, names, err := sectionHeader(uint64(file.Shstrndx))
	if err != nil {
		return err
	}

	for i := range uint64(file.Shnum) {
		raw, section, err := sectionHeader(i)
		if err != nil {
			return err
		}

		isCode := elf.SectionFlag(section.Flags)&elf.SHF_EXECINSTR != 0
		isRelocations := elf.SectionType(section.Type) == elf.SHT_REL
		isLineInfo := bytes.HasPrefix(object[names.Off+uint64(section.Name):], []byte(".BTF.ext\x00"))
		if isCode || isRelocations || isLineInfo {
			clear(raw)
		}
	}

	return nil
}
