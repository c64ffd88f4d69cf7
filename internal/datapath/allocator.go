package datapath

// An allocator hands out ranges of consecutive numbers below a limit. Each search starts after the last allocation, so
// that a freed range is not reused at once: a BPF program may still be reading it.
type allocator struct {
	taken     bitset
	limit     uint32
	next      uint32
	available uint32 // how many numbers are free
}

// A bitset is a set of integers, one bit each. It has to be compact: every command builds three of them, which together
// track over half a million service IDs, server slots and memory chunks.
type bitset []uint64

func newBitset(limit uint32) bitset { return make(bitset, (limit+63)/64) }

func (n bitset) has(i uint32) bool { return n[i/64]&(1<<(i%64)) != 0 }
func (n bitset) add(i uint32)      { n[i/64] |= 1 << (i % 64) }
func (n bitset) remove(i uint32)   { n[i/64] &^= 1 << (i % 64) }

func newAllocator(limit uint32) *allocator {
	return &allocator{taken: newBitset(limit), limit: limit, available: limit}
}

// extend raises the upper bound of the numbers that can be allocated.
func (a *allocator) extend(limit uint32) {
	taken := newBitset(limit)
	copy(taken, a.taken)

	a.taken = taken
	a.available += limit - a.limit
	a.limit = limit
}

// mark records that the n numbers from first on are in use.
func (a *allocator) mark(first, n uint32) {
	for i := first; i < first+n && i < a.limit; i++ {
		if !a.taken.has(i) {
			a.taken.add(i)
			a.available--
		}
	}
}

// take allocates n consecutive numbers and returns the first. ok is false if no such range is free.
func (a *allocator) take(n uint32) (first uint32, ok bool) {
	if n > a.available {
		return 0, false
	}

	first, ok = a.search(a.next, a.limit, n)
	if !ok {
		first, ok = a.search(0, a.limit, n)
	}
	if !ok {
		return 0, false
	}

	a.mark(first, n)
	a.next = first + n
	return first, true
}

func (a *allocator) search(from, to, n uint32) (first uint32, ok bool) {
	length := uint32(0)
	for i := from; i < to; i++ {
		if a.taken.has(i) {
			length = 0
			continue
		}

		length++
		if length == n {
			return i + 1 - n, true
		}
	}

	return 0, false
}

// free releases n consecutive numbers, starting at first.
func (a *allocator) free(first, n uint32) {
	for i := first; i < first+n && i < a.limit; i++ {
		if a.taken.has(i) {
			a.taken.remove(i)
			a.available++
		}
	}
}
