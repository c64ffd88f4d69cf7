package datapath

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"unsafe"

	"github.com/cilium/ebpf"
	"golang.org/x/sys/unix"
)

// minPart is the minimum number of bytes that a lazyArray maps at once.
const minPart = 64 << 10

// A lazyArray is a BPF array map whose parts are mapped into memory on first use. Mapping costs time per page, and a
// command needs only a few of ten thousand pages. It is safe for concurrent use.
type lazyArray[T any] struct {
	source  *ebpf.Map
	memory  unsafe.Pointer // address space for all elements; unmapped parts can't be read
	length  uintptr
	values  []T
	perPart int // elements

	mapping sync.Mutex // held while parts are mapped
	parts   []atomic.Bool
}

// mapLazily memory-maps a BPF array piece by piece, as its elements are first used. That suits a
// map of which only a few elements are needed. The map must stay open.
func mapLazily[T any](m *ebpf.Map) (*lazyArray[T], error) {
	size, err := elementSize[T](m)
	if err != nil {
		return nil, err
	}

	page := unix.Getpagesize()
	part := size
	for part%page != 0 { // a part must end on both an element and a page boundary
		part += size
	}

	a := &lazyArray[T]{
		source:  m,
		length:  uintptr(roundUp(size*int(m.MaxEntries()), page)),
		perPart: roundUp(minPart, part) / size,
	}

	const flags = unix.MAP_PRIVATE | unix.MAP_ANONYMOUS | unix.MAP_NORESERVE
	a.memory, err = unix.MmapPtr(-1, 0, nil, a.length, unix.PROT_NONE, flags)
	if err != nil {
		return nil, fmt.Errorf("make room for map %s: %w", m.String(), err)
	}

	a.values = unsafe.Slice((*T)(a.memory), m.MaxEntries())
	a.parts = make([]atomic.Bool, roundUp(len(a.values), a.perPart)/a.perPart)

	if err := a.mapParts(0, 1); err != nil { // if the kernel refuses to map it, fail here and not later
		return nil, errors.Join(err, a.close())
	}

	return a, nil
}

// mapParts memory-maps the array's parts (equal-sized runs of elements) numbered [from, to), with one system call.
func (a *lazyArray[T]) mapParts(from, to int) error {
	size := unsafe.Sizeof(a.values[0])
	begin := uintptr(from*a.perPart) * size

	end := min(uintptr(to*a.perPart)*size, a.length)
	_, err := unix.MmapPtr(a.source.FD(), int64(begin), unsafe.Add(a.memory, begin), end-begin,
		unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED|unix.MAP_FIXED)
	if err != nil {
		return fmt.Errorf("map %s into memory: %w", a.source.String(), err)
	}

	for i := from; i < to; i++ {
		a.parts[i].Store(true)
	}

	return nil
}

// need memory-maps the array's parts (equal-sized runs of elements) numbered [from, to), unless
// they are mapped already. It panics if the kernel is out of memory, like any other failed
// allocation.
func (a *lazyArray[T]) need(from, to int) {
	a.mapping.Lock()
	defer a.mapping.Unlock()

	for from < to {
		if a.parts[from].Load() {
			from++
			continue
		}

		end := from + 1
		for end < to && !a.parts[end].Load() {
			end++
		}

		if err := a.mapParts(from, end); err != nil {
			panic(err)
		}

		from = end
	}
}

// at returns element i, which must be in range.
func (a *lazyArray[T]) at(i uint32) *T {
	if part := int(i) / a.perPart; !a.parts[part].Load() {
		a.need(part, part+1)
	}
	return &a.values[i]
}

// first returns the first n elements, or all of them if there are fewer.
func (a *lazyArray[T]) first(n int) []T {
	n = min(n, len(a.values))
	a.need(0, roundUp(n, a.perPart)/a.perPart)
	return a.values[:n]
}

func (a *lazyArray[T]) len() int { return len(a.values) }

func (a *lazyArray[T]) close() error {
	if a == nil || a.memory == nil {
		return nil
	}

	memory := a.memory
	a.memory = nil
	a.values = nil
	a.parts = nil

	return unix.MunmapPtr(memory, a.length)
}
