package ipvsadm

import (
	"fmt"
	"math"
	"strings"
)

const blanks = " \t\n\v\f\r"

// parseNumber parses a decimal number as strtol(3) does, allowing leading blanks and a sign. It reports whether the
// number is valid and within the bounds.
func parseNumber(s string, least, most int64) (int64, bool) {
	n, rest := leadingNumber(s)
	if rest != "" || s == rest || n < least || n > most {
		return 0, false
	}
	return n, true
}

// leadingNumber parses the number at the start of s, and returns it with the rest of s. Without a number, the rest is
// all of s. A number that overflows is clamped.
func leadingNumber(s string) (int64, string) {
	digits := strings.TrimLeft(s, blanks)
	negative := strings.HasPrefix(digits, "-")
	if negative || strings.HasPrefix(digits, "+") {
		digits = digits[1:]
	}

	n := int64(0)
	i := 0
	for i < len(digits) && '0' <= digits[i] && digits[i] <= '9' {
		if n > (math.MaxInt64-9)/10 {
			n = math.MaxInt64
		} else {
			n = n*10 + int64(digits[i]-'0')
		}
		i++
	}

	if i == 0 {
		return 0, s
	}
	if negative {
		n = -n
	}

	return n, digits[i:]
}

// largeNumber formats a counter in nine columns. Like ipvsadm, it abbreviates numbers from 100 million on with K, M, G
// and T (powers of 1000), unless exact is set.
func largeNumber(n uint64, exact bool) string {
	switch {
	case exact:
		return fmt.Sprintf("%9s", fmt.Sprintf(" %d", n))
	case n < 1e8:
		return fmt.Sprintf("%9d", n)
	case n < 1e9:
		return fmt.Sprintf("%8dK", n/1e3)
	case n < 1e11:
		return fmt.Sprintf("%8dM", n/1e6)
	case n < 1e14:
		return fmt.Sprintf("%8dG", n/1e9)
	}

	return fmt.Sprintf("%8dT", n/1e12)
}
