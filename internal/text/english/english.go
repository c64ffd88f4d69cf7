// Package english helps to word messages: it forms plurals, and measures how close a typo is to a known word.
package english

import "strconv"

// Count returns "1 server" or "3 servers". The noun must form its plural with s.
func Count(n int, noun string) string { return strconv.Itoa(n) + " " + Plural(n, noun) }

// Plural returns noun with an s, unless n is 1.
func Plural(n int, noun string) string {
	if n == 1 {
		return noun
	}
	return noun + "s"
}

// EditDistance returns the Levenshtein distance in bytes.
func EditDistance(a, b string) int { return distance(a, b, false) }

// TypoDistance is like EditDistance, but counts a swap of two adjacent letters as one edit.
func TypoDistance(a, b string) int { return distance(a, b, true) }

func distance(a, b string, swaps bool) int {
	before := make([]int, len(b)+1)
	last := make([]int, len(b)+1)
	row := make([]int, len(b)+1)

	for j := range last {
		last[j] = j
	}

	for i := 1; i <= len(a); i++ {
		row[0] = i
		for j := 1; j <= len(b); j++ {
			cost := 1
			if a[i-1] == b[j-1] {
				cost = 0
			}

			row[j] = min(last[j]+1, row[j-1]+1, last[j-1]+cost)
			if swaps && i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				row[j] = min(row[j], before[j-2]+1)
			}
		}

		before, last, row = last, row, before
	}

	return last[len(b)]
}
