package datapath

import (
	"cmp"
	"encoding/binary"
	"errors"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/lvs"
)

// Sizes and flag bits of the search trees that find the access rule for a client's address. They mirror ACCESS_* in
// bpf/maps/types.h and bpf/admit/access.h.
const (
	accessKeys    = 8
	accessNodes   = 262144
	accessIndex   = 65536
	accessLine    = 1 << 30
	accessCrowded = 1 << 29
	accessTrees   = 4096
	accessSubtree = 1 << 31
)

var errTooManyPrefixes = errors.New("too many prefixes for the access rules")

// An interval is a range of client addresses, with the access rule that applies to it. For an IPv6 /64 that contains
// longer prefixes, it points to that network's own search tree instead.
type interval struct {
	first, last uint64
	target      uint32
}

// A boundary is the first address of a range, with the access rule or subtree that applies up to the next boundary.
type boundary struct {
	at     uint64
	target uint32
}

// flatten turns nested or disjoint intervals into a sorted list of boundaries. Addresses that no interval covers map to
// base.
func flatten(all []interval, base uint32) []boundary {
	slices.SortFunc(all, func(a, b interval) int {
		return cmp.Or(cmp.Compare(a.first, b.first), cmp.Compare(b.last, a.last))
	})

	flat := []boundary{{0, base}}
	begin := func(at uint64, to uint32) {
		if last := &flat[len(flat)-1]; last.at == at {
			last.target = to
		} else if last.target != to {
			flat = append(flat, boundary{at, to})
		}
	}

	var around []interval // the enclosing intervals, innermost last
	end := func() {
		ended := around[len(around)-1]
		around = around[:len(around)-1]
		outer := base
		if len(around) > 0 {
			outer = around[len(around)-1].target
		}
		if ended.last != ^uint64(0) {
			begin(ended.last+1, outer)
		}
	}

	for _, i := range all {
		for len(around) > 0 && around[len(around)-1].last < i.first {
			end()
		}
		begin(i.first, i.target)
		around = append(around, i)
	}

	for len(around) > 0 {
		end()
	}

	return flat
}

// accessImage holds the search trees that find the access rule for a client's address. It is built in memory, and then
// copied to the inactive half of the double-buffered access maps.
type accessImage struct {
	nodes [][accessKeys]uint64
	index [accessIndex]uint64  // by the first 16 bits of an IPv4 address
	trees []directorAccessTree // the first two are IPv4's and IPv6's
}

// addTree adds a search tree over the sorted address ranges in flat. The map of tree nodes is double-buffered: half is
// the index at which the half being written starts.
func (m *accessImage) addTree(flat []boundary, half uint32) (directorAccessTree, error) {
	var tree directorAccessTree
	keys := make([]uint64, len(flat))
	leaves := make([]uint64, len(flat))
	for i, b := range flat {
		keys[i] = b.at
		leaves[i] = uint64(b.target)
	}

	layers := [][]uint64{keys}
	for len(layers[0]) > accessKeys {
		var above []uint64
		for i := 0; i < len(layers[0]); i += accessKeys {
			above = append(above, layers[0][i])
		}
		layers = slices.Insert(layers, 0, above)
	}

	if len(layers) > len(tree.First) {
		return tree, errTooManyPrefixes
	}

	tree.Layers = uint32(len(layers))
	for i, layer := range layers {
		tree.First[i] = half + m.addNodes(layer, ^uint64(0))
	}

	tree.Leaves = half + m.addNodes(leaves, 0)
	if len(m.nodes) > accessNodes {
		return tree, errTooManyPrefixes
	}

	return tree, nil
}

// addIndex builds the table that speeds up the search for an IPv4 client's access rule. It has one entry for each /16.
func (m *accessImage) addIndex(flat []boundary, half uint32) {
	to := uint32(0)
	next := 0
	for i := range m.index {
		line := []uint64{uint64(to)}
		for ; next < len(flat) && flat[next].at>>16 == uint64(i); next++ {
			to = flat[next].target

			word := flat[next].at&0xffff<<32 | uint64(to)
			if flat[next].at&0xffff == 0 {
				line[0] = word
			} else {
				line = append(line, word)
			}
		}

		switch {
		case len(line) == 1:
			m.index[i] = line[0]
		case len(line) <= accessKeys:
			m.index[i] = accessLine | uint64(half+m.addNodes(line, ^uint64(0)))
		default:
			m.index[i] = accessCrowded
		}
	}
}

func (m *accessImage) addNodes(values []uint64, rest uint64) (first uint32) {
	first = uint32(len(m.nodes))

	for i := 0; i < len(values); i += accessKeys {
		var node [accessKeys]uint64
		for k := range node {
			node[k] = rest
			if i+k < len(values) {
				node[k] = values[i+k]
			}
		}

		m.nodes = append(m.nodes, node)
	}

	return first
}

// newAccessImage builds the search trees that find the access rule for a client's address. heads
// lists each source prefix with the 1-based number of its first rule, in the order of
// lvs.CompareAccess. half, 0 or 1, says which half of the double-buffered access maps the trees are
// for.
func newAccessImage(heads []accessHead, half uint32) (*accessImage, error) {
	m := &accessImage{trees: make([]directorAccessTree, 2)}
	var v4, v6 []interval
	long := map[uint64][]interval{} // prefixes longer than /64, by their upper 64 bits
	for _, h := range heads {
		switch first, last := rangeOf(h.prefix); {
		case h.prefix.Addr().Is4():
			v4 = append(v4, interval{first, last, h.rule})
		case h.prefix.Bits() <= 64:
			v6 = append(v6, interval{first, last, h.rule})
		default:
			network := upperHalf(h.prefix.Addr())
			long[network] = append(long[network], interval{first, last, h.rule})
		}
	}

	for network, intervals := range long {
		base := uint32(0) // the rule that covers the whole /64, if any
		for _, b := range flatten(slices.Clone(v6), 0) {
			if b.at > network {
				break
			}
			base = b.target
		}

		tree, err := m.addTree(flatten(intervals, base), half*accessNodes)
		if err != nil || len(m.trees) == accessTrees {
			return nil, errTooManyPrefixes
		}

		long[network] = []interval{{network, network, accessSubtree | half*accessTrees + uint32(len(m.trees))}}
		m.trees = append(m.trees, tree)
	}

	for _, one := range long {
		v6 = appendInnermost(v6, one[0])
	}

	flat := flatten(v4, 0)
	m.addIndex(flat, half*accessNodes)

	var err error
	m.trees[0], err = m.addTree(flat, half*accessNodes)
	if err == nil {
		m.trees[1], err = m.addTree(flatten(v6, 0), half*accessNodes)
	}

	return m, err
}

// appendInnermost adds an address range that covers a single IPv6 /64 to a list of ranges. If the list already has a
// range with the same bounds, the new one replaces it.
func appendInnermost(all []interval, one interval) []interval {
	for i, other := range all {
		if other.first == one.first && other.last == one.last {
			all[i] = one
			return all
		}
	}

	return append(all, one)
}

// An accessHead pairs a source prefix with the index of its first access rule.
type accessHead struct {
	prefix netip.Prefix
	rule   uint32
}

// rangeOf returns the first and last address of a prefix as integers. For IPv6 it uses the 64-bit half of the address
// in which the prefix ends.
func rangeOf(p netip.Prefix) (first, last uint64) {
	if p.Addr().Is4() {
		v4 := p.Addr().As4()
		first = uint64(binary.BigEndian.Uint32(v4[:]))
		return first, first | (1<<(32-p.Bits()) - 1)
	}

	if p.Bits() <= 64 {
		first = upperHalf(p.Addr())
		return first, first | lowBits(64-p.Bits())
	}

	v6 := p.Addr().As16()
	first = binary.BigEndian.Uint64(v6[8:])
	return first, first | lowBits(128-p.Bits())
}

func lowBits(n int) uint64 {
	if n == 64 {
		return ^uint64(0)
	}
	return 1<<n - 1
}

func upperHalf(a netip.Addr) uint64 {
	v6 := a.As16()
	return binary.BigEndian.Uint64(v6[:])
}

// chainRules links access rules, sorted by lvs.CompareAccess, in the order in which they are tried: a source prefix's
// rules, the most specific first, and then the rules of the enclosing prefix. next[i] is the 1-based number of the
// rule to try after rules[i], or 0. heads lists each prefix with the rule to try first.
func chainRules(rules []lvs.AccessRule) (next []uint32, heads []accessHead) {
	next = make([]uint32, len(rules))
	type open struct {
		prefix netip.Prefix
		head   uint32
	}

	var around []open
	for i := 0; i < len(rules); {
		prefix := rules[i].Source
		for len(around) > 0 && !around[len(around)-1].prefix.Contains(prefix.Addr()) {
			around = around[:len(around)-1]
		}

		outer := uint32(0)
		if len(around) > 0 {
			outer = around[len(around)-1].head
		}

		for ; i < len(rules) && rules[i].Source == prefix; i++ {
			next[i] = outer
			outer = uint32(i + 1)
		}

		heads = append(heads, accessHead{prefix, outer})
		around = append(around, open{prefix, outer})
	}

	return next, heads
}
