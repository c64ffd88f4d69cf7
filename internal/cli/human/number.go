// Package human formats numbers, sizes and durations for people.
package human

import (
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/text/english"
)

// Bytes formats a size in binary units: "512 B", "1.5 KiB", "96 MiB".
func Bytes(n uint64) string {
	if n < 1024 {
		return strconv.FormatUint(n, 10) + " B"
	}

	units := []string{"KiB", "MiB", "GiB", "TiB", "PiB", "EiB"}
	value := float64(n) / 1024

	// From 1023.95 on, a value would be rounded to 1024.0.
	for value >= 1023.95 && len(units) > 1 {
		value /= 1024
		units = units[1:]
	}

	digits := strconv.FormatFloat(value, 'f', 1, 64)
	return strings.TrimSuffix(digits, ".0") + " " + units[0]
}

// Number formats a number with thousands separators: "1,048,576".
func Number(n uint64) string {
	digits := strconv.FormatUint(n, 10)
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return digits
}

// Count formats a count, with thousands separators, and its noun in the singular or plural: "1 file", "1,024 files".
func Count(n int, noun string) string { return Number(uint64(n)) + " " + english.Plural(n, noun) }
