package syntax

import (
	"slices"
	"strconv"
	"strings"
)

// Merge returns one text that reads like base for the hosts in ids, and like other for the host id. Lines that differ
// get an "@ID" condition. The result keeps the layout of base, and the comments of both. Both texts must be
// results of input.Text.
//
// Callers must compare what each host reads before and after: a variable can hide braces and conditions from Merge.
func Merge(base string, ids []string, other, id string) string {
	if base == other {
		return base
	}

	m := &merger{id: id, forBase: "@^" + id + " "}
	if len(ids) == 1 {
		m.forBase = "@" + ids[0] + " "
	}

	m.merge(sourceLines(base), sourceLines(other), 0)
	return m.out.String()
}

type merger struct {
	out     strings.Builder
	id      string // of the other text's host
	forBase string // the condition for the lines that only the base has
}

// An item is a line, or a block with all its lines.
type item struct {
	lines []sourceLine
	head  int    // how many lines open the block; 0 if it is none
	key   string // equal for the items that the two texts share
}

func items(lines []sourceLine) (all []item) {
	seen := map[string]int{}
	for len(lines) > 0 {
		n := 1
		if len(lines) > 1 && lines[0].code != "" && lines[0].braces == "" && lines[1].code == "{" {
			n = 2
		}

		head := n
		depth := lines[n-1].depth()
		for ; depth > 0 && n < len(lines); n++ {
			depth += lines[n].depth()
		}

		it := item{lines: lines[:n], key: keyOf(lines[:n])}
		if n > head {
			it.head = head
			it.key = keyOf(lines[:head]) + keyOf(lines[n-1:n])
		}

		seen[it.key]++
		it.key += strconv.Itoa(seen[it.key])
		all = append(all, it)
		lines = lines[n:]
	}

	return all
}

func keyOf(lines []sourceLine) string {
	var key strings.Builder
	for _, l := range lines {
		if l.code == "" {
			key.WriteString(strings.TrimSpace(l.text))
		}
		key.WriteString(squeeze(l.code) + "\n")
	}

	return key.String()
}

func (m *merger) merge(base, other []sourceLine, depth int) {
	a, b := items(base), items(other)
	i, j := 0, 0
	for _, pair := range common(a, b) {
		m.apart(a[i:pair[0]], b[j:pair[1]])

		x, y := a[pair[0]], b[pair[1]]
		switch {
		case x.head == 0:
			m.shared(x.lines, y.lines)
		case depth > maxDepth:
			m.apart([]item{x}, []item{y})
		default:
			endX, endY := len(x.lines)-1, len(y.lines)-1
			m.shared(x.lines[:x.head], y.lines[:y.head])
			m.merge(x.lines[x.head:endX], y.lines[y.head:endY], depth+1)
			m.shared(x.lines[endX:], y.lines[endY:])
		}

		i, j = pair[0]+1, pair[1]+1
	}

	m.apart(a[i:], b[j:])
}

// common returns the indexes of the longest run of items that a and b have in the same order. Keys are unique, so this
// is a longest increasing subsequence. Empty lines never match.
func common(a, b []item) (pairs [][2]int) {
	index := map[string]int{}
	for i, it := range a {
		if strings.TrimSpace(it.lines[0].text) != "" {
			index[it.key] = i
		}
	}

	type link struct {
		pair     [2]int
		previous *link
	}

	var tails []*link // the best last pair of a run, by its length
	for j, it := range b {
		i, ok := index[it.key]
		if !ok {
			continue
		}

		n, _ := slices.BinarySearchFunc(tails, i, func(l *link, i int) int { return l.pair[0] - i })
		if n == len(tails) {
			tails = append(tails, nil)
		}

		tails[n] = (&link{pair: [2]int{i, j}})
		if n > 0 {
			tails[n].previous = tails[n-1]
		}
	}

	if len(tails) > 0 {
		for l := tails[len(tails)-1]; l != nil; l = l.previous {
			pairs = append(pairs, l.pair)
		}
	}

	slices.Reverse(pairs)
	return pairs
}

// shared writes lines that both texts have. A comment that only the other text has there goes above its line.
func (m *merger) shared(base, other []sourceLine) {
	for i, l := range base {
		note := strings.TrimSpace(other[i].text[len(decomment(other[i].text)):])
		if !strings.Contains(l.text, note) && !strings.Contains(note, "\n") {
			m.write(l.margin() + note)
		}
		m.write(l.text)
	}
}

// apart writes the items that only one text has. It alternates while their keywords agree, so that the two values of
// a setting stand together.
func (m *merger) apart(base, other []item) {
	blank := func(it item) bool { return strings.TrimSpace(it.lines[0].text) == "" }
	keyword := func(it item) string {
		word, _ := cutWord(it.lines[0].unconditional())
		return word
	}

	other = slices.DeleteFunc(slices.Clone(other), blank)
	for _, it := range base {
		for _, l := range it.lines {
			m.conditional(l, m.forBase, l.isFor(m.id) && !strings.HasPrefix(l.code, m.forBase))
		}

		if len(other) > 0 && !blank(it) && keyword(it) == keyword(other[0]) {
			m.others(other[:1])
			other = other[1:]
		}
	}

	m.others(other)
}

func (m *merger) others(all []item) {
	condition := "@" + m.id + " "
	for _, it := range all {
		for _, l := range it.lines {
			m.conditional(l, condition, !strings.HasPrefix(l.code, condition))
		}
	}
}

func (m *merger) conditional(l sourceLine, condition string, needed bool) {
	if l.code == "" || !needed {
		condition = ""
	}
	m.write(l.margin() + condition + l.text[len(l.margin()):])
}

func (m *merger) write(line string) {
	m.out.WriteString(strings.TrimSuffix(line, "\n") + "\n")
}
