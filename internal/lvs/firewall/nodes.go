package firewall

import (
	"iter"
	"math/bits"
	"slices"
)

// nodes is a set of a sourceTree's nodes. It stores only a window of the bitmap, so a rule for one address costs one
// word however large the tree is.
type nodes struct {
	offset int // in words
	words  []uint64
}

func oneNode(i int) nodes { return nodes{i / 64, []uint64{1 << (i % 64)}} }

func (s nodes) empty() bool {
	return !slices.ContainsFunc(s.words, func(w uint64) bool { return w != 0 })
}

func (s nodes) word(i int) uint64 {
	i -= s.offset
	if i >= 0 && i < len(s.words) {
		return s.words[i]
	}
	return 0
}

func (s nodes) has(i int) bool { return s.word(i/64)>>(i%64)&1 != 0 }

func (s nodes) clone() nodes { return nodes{s.offset, slices.Clone(s.words)} }

// blank returns an empty set with the same window.
func (s nodes) blank() nodes { return nodes{s.offset, make([]uint64, len(s.words))} }

// add adds o, whose window must be inside the window of s.
func (s nodes) add(o nodes) {
	for i, w := range o.words {
		s.words[o.offset-s.offset+i] |= w
	}
}

// remove removes o, whose window must be inside the window of s.
func (s nodes) remove(o nodes) {
	for i, w := range o.words {
		s.words[o.offset-s.offset+i] &^= w
	}
}

// without returns a copy of s without o.
func (s nodes) without(o nodes) nodes {
	s = s.clone()
	s.remove(o)
	return s
}

// within returns the nodes of s that are in the runs, with the smallest window that the runs allow.
func (s nodes) within(runs []nodeRun) nodes {
	if len(runs) == 0 {
		return nodes{}
	}

	from := max(s.offset, int(runs[0].first)/64)
	to := min(s.offset+len(s.words), (int(runs[len(runs)-1].end)+63)/64)
	if from >= to {
		return nodes{}
	}

	found := nodes{from, make([]uint64, to-from)}
	for _, r := range runs {
		first := max(int(r.first), from*64)
		end := min(int(r.end), to*64)
		for i := first / 64; i*64 < end; i++ {
			mask := ^uint64(0) << max(0, first-i*64) & (^uint64(0) >> max(0, (i+1)*64-end))
			found.words[i-from] |= s.words[i-s.offset] & mask
		}
	}

	return found
}

func (s nodes) each() iter.Seq[int] {
	return func(yield func(int) bool) {
		for i, w := range s.words {
			for ; w != 0; w &= w - 1 {
				if !yield((s.offset+i)*64 + bits.TrailingZeros64(w)) {
					return
				}
			}
		}
	}
}
