// Package units parses the durations and sizes that people type in files and options.
// docs/limits.md#values has the grammar.
package units

import (
	"errors"
	"math"
	"strings"
	"time"
)

// maxLength is the length of the longest value, in bytes.
const maxLength = 64

const (
	day    = 24 * time.Hour
	digits = ".0123456789"
)

// timeUnits has no month and no year, because their lengths vary. Units are in lower case: 6M could mean months.
var timeUnits = map[string]time.Duration{
	"ns":      time.Nanosecond,
	"us":      time.Microsecond,
	"µs":      time.Microsecond,
	"μs":      time.Microsecond,
	"ms":      time.Millisecond,
	"s":       time.Second,
	"sec":     time.Second,
	"second":  time.Second,
	"seconds": time.Second,
	"m":       time.Minute,
	"min":     time.Minute,
	"minute":  time.Minute,
	"minutes": time.Minute,
	"h":       time.Hour,
	"hour":    time.Hour,
	"hours":   time.Hour,
	"d":       day,
	"day":     day,
	"days":    day,
	"w":       7 * day,
	"week":    7 * day,
	"weeks":   7 * day,
}

// ParseDuration parses a number of seconds, or numbers with units: 1.5, 90s, 10min, 1h30m, 7d, 4w. The result is never
// negative. The error says what was expected, and leaves it to the caller to quote the text.
func ParseDuration(text string) (time.Duration, error) {
	rest := strings.TrimPrefix(text, "+")
	if rest == "" || len(rest) > maxLength {
		return 0, errDuration
	}
	if strings.Trim(rest, digits) == "" {
		rest += "s"
	}

	var sum time.Duration
	for rest != "" {
		var number, unit string
		number, unit, rest = cutTerm(rest)

		size, known := timeUnits[unit]
		n, ok := scale(number, int64(size))
		if !known || !ok || n > math.MaxInt64-int64(sum) {
			return 0, errDuration
		}

		sum += time.Duration(n)
	}

	return sum, nil
}

var errDuration = errors.New("expected a time such as 30 (seconds), 10min, 12h, 7d or 4w")

// cutTerm splits off the number at the start of text, and the unit that follows it.
func cutTerm(text string) (number, unit, rest string) {
	unit = strings.TrimLeft(text, digits)
	number = text[:len(text)-len(unit)]
	if end := strings.IndexAny(unit, digits); end >= 0 {
		unit, rest = unit[:end], unit[end:]
	}
	return number, unit, rest
}
