package firewall

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/lvs"
)

// A sourceTree divides the addresses of a family into classes that no rule can tell apart. Each
// prefix that a rule names is a node, and stands for its addresses that are in no longer prefix.
// The nodes are in depth-first order, so the addresses of a prefix are a run of nodes. Node 0 is
// the whole family.
type sourceTree struct {
	prefixes []netip.Prefix
	parent   []int
	end      []int // the first node that is not inside the prefix
	runs     map[*values][]nodeRun
}

// A nodeRun is the nodes from first up to, but without, end.
type nodeRun struct{ first, end int32 }

func comparePrefixes(a, b netip.Prefix) int {
	return cmp.Or(a.Addr().Compare(b.Addr()), cmp.Compare(a.Bits(), b.Bits()))
}

func newSourceTree(f lvs.Family, rules []*rule) *sourceTree {
	everyone := netip.PrefixFrom(netip.IPv4Unspecified(), 0)
	if f == lvs.IPv6 {
		everyone = netip.PrefixFrom(netip.IPv6Unspecified(), 0)
	}

	t := &sourceTree{prefixes: []netip.Prefix{everyone}, runs: map[*values][]nodeRun{}}
	eachCondition(rules, func(c condition) {
		if c.field != source {
			return
		}

		for _, p := range c.prefixes {
			if lvs.FamilyOf(p.Addr()) == f {
				t.prefixes = append(t.prefixes, p)
			}
		}
	})

	slices.SortFunc(t.prefixes, comparePrefixes)
	t.prefixes = slices.Compact(t.prefixes)
	n := len(t.prefixes)
	t.parent = make([]int, n)
	t.end = slices.Repeat([]int{n}, n)
	for i := 1; i < n; i++ {
		above := i - 1
		for ; !t.prefixes[above].Contains(t.prefixes[i].Addr()); above = t.parent[above] {
			t.end[above] = i
		}
		t.parent[i] = above
	}

	return t
}

// runsOf returns the nodes inside the prefixes, in order and without overlaps.
func (t *sourceTree) runsOf(v *values) []nodeRun {
	runs, ok := t.runs[v]
	if ok {
		return runs
	}

	for _, p := range outermost(v.prefixes) {
		if i, found := slices.BinarySearchFunc(t.prefixes, p, comparePrefixes); found {
			runs = append(runs, nodeRun{int32(i), int32(t.end[i])})
		}
	}

	t.runs[v] = runs
	return runs
}

// outermost returns the prefixes in order, without any prefix that is inside another.
func outermost(prefixes []netip.Prefix) (kept []netip.Prefix) {
	for _, p := range slices.SortedFunc(slices.Values(prefixes), comparePrefixes) {
		if len(kept) == 0 || !kept[len(kept)-1].Contains(p.Addr()) {
			kept = append(kept, p)
		}
	}
	return kept
}

func (t *sourceTree) none() nodes { return nodes{words: make([]uint64, (len(t.prefixes)+63)/64)} }

func (t *sourceTree) all() nodes {
	all := t.none()
	for i := range all.words {
		all.words[i] = ^uint64(0) >> max(0, (i+1)*64-len(t.prefixes))
	}
	return all
}

// containing returns the nodes whose prefix contains one of the addresses.
func (t *sourceTree) containing(addresses []netip.Addr) nodes {
	found := t.none()
	found.words[0] = 1
	for _, a := range addresses {
		i, exact := slices.BinarySearchFunc(t.prefixes, netip.PrefixFrom(a, a.BitLen()), comparePrefixes)
		if !exact {
			i--
		}

		for ; i > 0; i = t.parent[i] {
			if t.prefixes[i].Contains(a) {
				found.words[i/64] |= 1 << (i % 64)
			}
		}
	}

	return found
}
