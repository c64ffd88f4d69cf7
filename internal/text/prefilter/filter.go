// Package prefilter finds the few patterns of a long list that may match a text, in one pass over the text.
//
// Most patterns match only texts that contain a certain literal, as (?i)\bahrefsbot\b contains "ahrefsbot". A Filter looks
// for the literals of all patterns at once, in either case, and its caller tries only the patterns whose literals are there.
package prefilter

import (
	"math/bits"
	"unicode"
	"unicode/utf8"
)

// gramSize is the number of bytes by which a literal is looked up. A shorter literal filters nothing.
const gramSize = 3

// A Filter is immutable, and safe for concurrent use.
type Filter struct {
	unfiltered bitset   // the patterns that must be tried for any text
	buckets    []*entry // by the hash of a gram; the length is a power of two
}

// An entry is one literal of a pattern, in the bucket of one of the literal's grams.
type entry struct {
	literal string
	offset  int // of the gram in the literal
	pattern int
	next    *entry
}

// New returns the filter for a list of patterns.
func New(patterns []Literals) *Filter {
	count := 0
	for _, p := range patterns {
		count += len(p.anyOf)
	}

	// Most buckets stay empty, so most grams of a text cost one load.
	f := &Filter{
		unfiltered: make(bitset, (len(patterns)+63)/64),
		buckets:    make([]*entry, 1<<bits.Len(uint(8*count))),
	}

	sizes := make([]int, len(f.buckets))
	for i, p := range patterns {
		if shortest(p.anyOf) < gramSize {
			f.unfiltered.add(i)
			continue
		}

		for _, literal := range p.anyOf {
			f.insert(&entry{literal: literal, pattern: i}, sizes)
		}
	}

	return f
}

// insert adds an entry to the smallest bucket that one of its grams leads to, because the literals of a list often share
// a part such as "bot". The sizes are those of the buckets.
func (f *Filter) insert(e *entry, sizes []int) {
	literal := []byte(e.literal)
	bucket := f.hash(literal)
	for offset := range len(literal) - gramSize + 1 {
		if other := f.hash(literal[offset:]); sizes[other] < sizes[bucket] {
			bucket = other
			e.offset = offset
		}
	}

	e.next = f.buckets[bucket]
	f.buckets[bucket] = e
	sizes[bucket]++
}

// hash returns the bucket of the gram with which text begins. It is Knuth's multiplicative hash.
func (f *Filter) hash(text []byte) int {
	gram := uint32(text[0])<<16 | uint32(text[1])<<8 | uint32(text[2])
	return int(uint64(gram*2654435761) * uint64(len(f.buckets)) >> 32)
}

// First returns the index of the first pattern that matches the text, or -1. It calls match, in the order of the list, for
// the patterns that may match.
func (f *Filter) First(text string, match func(pattern int) bool) int {
	// The buffers stay on the stack for a usual header, and for a list of up to 1,024 patterns.
	folded := appendFolded(make([]byte, 0, 256), text)
	candidates := append(make(bitset, 0, 16), f.unfiltered...)

	for at := range len(folded) - gramSize + 1 {
		for e := f.buckets[f.hash(folded[at:])]; e != nil; e = e.next {
			if !candidates.has(e.pattern) && e.surrounds(folded, at) {
				candidates.add(e.pattern)
			}
		}
	}

	for i, word := range candidates {
		for ; word != 0; word &= word - 1 {
			if pattern := 64*i + bits.TrailingZeros64(word); match(pattern) {
				return pattern
			}
		}
	}

	return -1
}

// surrounds reports whether the text has the entry's literal, with the entry's gram at the given offset.
func (e *entry) surrounds(text []byte, at int) bool {
	start := at - e.offset
	end := start + len(e.literal)
	return start >= 0 && end <= len(text) && string(text[start:end]) == e.literal
}

// appendFolded appends the text with each letter in one case. Like package regexp, it takes the Kelvin sign for a K, and a
// byte that is not UTF-8 for U+FFFD.
func appendFolded(b []byte, text string) []byte {
	for _, c := range text {
		switch {
		case 'a' <= c && c <= 'z':
			b = append(b, byte(c)-'a'+'A')
		case c < utf8.RuneSelf:
			b = append(b, byte(c))
		default:
			b = utf8.AppendRune(b, lowestCase(c))
		}
	}

	return b
}

// lowestCase returns the lowest code point among the cases of a letter.
func lowestCase(letter rune) rune {
	lowest := letter
	for c := unicode.SimpleFold(letter); c != letter; c = unicode.SimpleFold(c) {
		lowest = min(lowest, c)
	}
	return lowest
}

type bitset []uint64

func (s bitset) add(i int)      { s[i/64] |= 1 << (i % 64) }
func (s bitset) has(i int) bool { return s[i/64]&(1<<(i%64)) != 0 }
