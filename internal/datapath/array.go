package datapath

import (
	"fmt"
	"unsafe"

	"github.com/cilium/ebpf"
	"golang.org/x/sys/unix"
)

// array is a BPF array map, mapped into memory. The programs see plain reads and writes of its elements immediately. T
// is the value type that bpf2go generated.
type array[T any] struct {
	memory   []byte
	elements []T
}

// mapArray memory-maps a BPF array that was created with BPF_F_MMAPABLE.
func mapArray[T any](m *ebpf.Map) (*array[T], error) {
	size, err := elementSize[T](m)
	if err != nil {
		return nil, err
	}

	page := unix.Getpagesize()
	length := (size*int(m.MaxEntries()) + page - 1) / page * page
	memory, err := unix.Mmap(m.FD(), 0, length, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if err != nil {
		return nil, fmt.Errorf("map %s into memory: %w", m.String(), err)
	}

	first := (*T)(unsafe.Pointer(unsafe.SliceData(memory)))
	return &array[T]{memory: memory, elements: unsafe.Slice(first, m.MaxEntries())}, nil
}

// elementSize returns the map's value size in bytes, or an error if it does not match T.
func elementSize[T any](m *ebpf.Map) (int, error) {
	var element T
	size := int(unsafe.Sizeof(element))
	if size != int(m.ValueSize()) || size%8 != 0 {
		return 0, fmt.Errorf("map %s: values of %d bytes, expected %d", m.String(), m.ValueSize(), size)
	}
	return size, nil
}

// at returns element i, which must be in range.
func (a *array[T]) at(i uint32) *T { return &a.elements[i] }

func (a *array[T]) close() error {
	if a == nil {
		return nil
	}
	a.elements = nil
	return unix.Munmap(a.memory)
}
