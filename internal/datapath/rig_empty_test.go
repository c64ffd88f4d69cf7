package datapath

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"time"
	"unsafe"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/ringbuf"
	"golang.org/x/sys/unix"
)

// reset restores the maps to their state after a load. It runs for every rig, so in the largest
// maps it visits only the rows that can have been written.
func (o *rigObjects) reset() error {
	origin, err := readOrigin(o.Origins)
	if err != nil {
		return err
	}

	// LastDest rises before a server's row is written, and never falls.
	var control directorControl
	if err := o.Controls.Lookup(uint32(0), &control); err != nil {
		return err
	}
	servers := control.LastDest + 1

	for name, m := range taggedFields[*ebpf.Map](&o.directorMaps) {
		if err := o.resetMap(name, *m, servers); err != nil {
			return err
		}
	}

	return errors.Join(setDefaults(o.Controls), writeOrigin(o.Origins, origin))
}

// resetMap empties one map. In a map with a row for each server, only the given number of rows
// has been used.
func (o *rigObjects) resetMap(name string, m *ebpf.Map, servers uint32) error {
	mapped := o.mapped[name]

	switch name {
	case directorMapDestStats:
		return zeroRows(m, min(servers, m.MaxEntries()))

	case directorMapDests, directorMapDestZero, directorMapDestRates:
		clear(mapped.memory[:servers*m.ValueSize()])

	case directorMapAccessNodes, directorMapAccessRules:
		// writeAccess fills either half from its beginning, and leaves no gaps.
		clearLeadingPages(mapped.memory)
		clearLeadingPages(mapped.memory[len(mapped.memory)/2:])

	default:
		if mapped == nil {
			return emptyMap(m)
		}

		clearPages(mapped.memory)
	}

	return nil
}

var zeroPage [4096]byte

func isZeroPage(page []byte) bool { return bytes.Equal(page, zeroPage[:len(page)]) }

// clearPages zeroes memory. It writes only to the pages that are not zero yet.
func clearPages(memory []byte) {
	for page := range slices.Chunk(memory, len(zeroPage)) {
		if !isZeroPage(page) {
			clear(page)
		}
	}
}

// clearLeadingPages zeroes memory up to the first page that is zero already.
func clearLeadingPages(memory []byte) {
	for page := range slices.Chunk(memory, len(zeroPage)) {
		if isZeroPage(page) {
			return
		}

		clear(page)
	}
}

// mapWords maps an array into memory as words, whatever its values are.
func mapWords(m *ebpf.Map) (*array[uint64], error) {
	page := unix.Getpagesize()
	length := (int(m.ValueSize())*int(m.MaxEntries()) + page - 1) / page * page
	memory, err := unix.Mmap(m.FD(), 0, length, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if err != nil {
		return nil, fmt.Errorf("map %s into memory: %w", m, err)
	}

	first := (*uint64)(unsafe.Pointer(unsafe.SliceData(memory)))
	return &array[uint64]{memory: memory, elements: unsafe.Slice(first, length/8)}, nil
}

// emptyMap removes all entries of a map; those of an array become zero.
func emptyMap(m *ebpf.Map) error {
	switch m.Type() {
	case ebpf.Hash, ebpf.LRUHash:
		return deleteAll(m)
	case ebpf.RingBuf:
		return readAll(m)
	case ebpf.ProgramArray: // its stages are the programs' own, and stay
		return nil
	case ebpf.Array, ebpf.PerCPUArray:
		return zeroRows(m, m.MaxEntries())
	}

	return fmt.Errorf("empty %s: a map of a type that no rig had so far", m)
}

func deleteAll(m *ebpf.Map) error {
	var keys [][]byte
	key := make([]byte, m.KeySize())
	for err := m.NextKey(nil, key); !errors.Is(err, ebpf.ErrKeyNotExist); err = m.NextKey(key, key) {
		if err != nil {
			return fmt.Errorf("read the keys of %s: %w", m, err)
		}
		keys = append(keys, append([]byte(nil), key...))
	}

	for _, key := range keys {
		if err := m.Delete(key); err != nil {
			return fmt.Errorf("delete from %s: %w", m, err)
		}
	}

	return nil
}

func readAll(m *ebpf.Map) error {
	reader, err := ringbuf.NewReader(m)
	if err != nil {
		return fmt.Errorf("read %s: %w", m, err)
	}
	defer reader.Close()

	reader.SetDeadline(time.Unix(1, 0))
	for err == nil {
		_, err = reader.Read()
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return nil
	}

	return fmt.Errorf("read %s: %w", m, err)
}

// updateBatch is union bpf_attr of BPF_MAP_UPDATE_BATCH (linux/bpf.h). The library would look at each value by
// reflection, which takes as long as loading some of the programs.
type updateBatch struct {
	in, out, keys, values uint64
	count, fd             uint32
	elementFlags, flags   uint64
}

const bpfMapUpdateBatch = 26

// zeroValues is the source of all calls of zeroRows, which would otherwise allocate megabytes for each rig.
var zeroValues []byte

// zeroRows zeroes the first rows of an array.
func zeroRows(m *ebpf.Map, rows uint32) error {
	size := int(m.ValueSize()+7) / 8 * 8
	if m.Type() == ebpf.PerCPUArray {
		size *= ebpf.MustPossibleCPU()
	}

	if length := size * int(rows); len(zeroValues) < length {
		zeroValues = make([]byte, length)
	}

	keys := make([]uint32, rows)
	for i := range keys {
		keys[i] = uint32(i)
	}

	batch := updateBatch{
		keys: uint64(uintptr(unsafe.Pointer(&keys[0]))), values: uint64(uintptr(unsafe.Pointer(&zeroValues[0]))),
		count: uint32(len(keys)), fd: uint32(m.FD()),
	}

	_, _, errno := unix.Syscall(unix.SYS_BPF, bpfMapUpdateBatch, uintptr(unsafe.Pointer(&batch)), unsafe.Sizeof(batch))
	runtime.KeepAlive(keys)
	if errno != 0 {
		return fmt.Errorf("write zeros to %s: %w", m, errno)
	}

	return nil
}
