package datapath

// runs gives out runs of neighbouring numbers below a limit. The search goes on from the last one
// given, so that what was freed is not used again at once: a program may still be reading it.
type runs struct {
	taken numbers
	limit uint32
	next  uint32
	left  uint32 // numbers that are free
}

// numbers has a bit for each: every command makes three of them, for half a million numbers and more.
type numbers []uint64

func newNumbers(limit uint32) numbers { return make(numbers, (limit+63)/64) }

func (n numbers) has(i uint32) bool { return n[i/64]&(1<<(i%64)) != 0 }
func (n numbers) add(i uint32)      { n[i/64] |= 1 << (i % 64) }
func (n numbers) remove(i uint32)   { n[i/64] &^= 1 << (i % 64) }

func newRuns(limit uint32) *runs { return &runs{taken: newNumbers(limit), limit: limit, left: limit} }

// extend raises the limit.
func (r *runs) extend(limit uint32) {
	taken := newNumbers(limit)
	copy(taken, r.taken)
	r.taken, r.left, r.limit = taken, r.left+limit-r.limit, limit
}

// mark sets a run that is known to be taken.
func (r *runs) mark(first, n uint32) {
	for i := first; i < first+n && i < r.limit; i++ {
		if !r.taken.has(i) {
			r.taken.add(i)
			r.left--
		}
	}
}

// take gives the first of n free neighbours; ok is false when there is no such run.
func (r *runs) take(n uint32) (first uint32, ok bool) {
	if n > r.left {
		return 0, false
	}
	if first, ok = r.search(r.next, r.limit, n); !ok {
		first, ok = r.search(0, r.limit, n)
	}
	if ok {
		r.mark(first, n)
		r.next = first + n
	}
	return first, ok
}

func (r *runs) search(from, to, n uint32) (first uint32, ok bool) {
	length := uint32(0)
	for i := from; i < to; i++ {
		if r.taken.has(i) {
			length = 0
			continue
		}
		if length++; length == n {
			return i + 1 - n, true
		}
	}
	return 0, false
}

// free gives a run back.
func (r *runs) free(first, n uint32) {
	for i := first; i < first+n && i < r.limit; i++ {
		if r.taken.has(i) {
			r.taken.remove(i)
			r.left++
		}
	}
}
