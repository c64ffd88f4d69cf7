package keyword

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/syntax"
)

// Warn reports that the line is probably not read as its author meant it. The block is used all the same.
func (l *Line) Warn(format string, args ...any) {
	l.warnings = append(l.warnings, fmt.Sprintf(format, args...))
}

// Later runs check once all lines of the block are read, for a warning that depends on other keywords.
func (l *Line) Later(check func()) { l.later = append(l.later, check) }

// Doubtful reports whether a retention's line has a warning so far. If so, the caller must delete nothing. It appends
// fallback to the warning, which says what Drover does until the line is fixed.
func (l *Line) Doubtful(fallback string) bool {
	if len(l.warnings) == 0 {
		return false
	}
	l.warnings[len(l.warnings)-1] += "; until then, " + fallback
	l.keepsAll = true
	return true
}

// Retention parses how long data is kept. It reports a value as doubtful if the keyword is given
// twice, or if the time is so short that its unit is probably a slip: 6m for months, 30 or 30s for
// days. The caller must then delete nothing, and fallback says so in the warning. A short time with
// an unmistakable unit, such as 30min, gets only a warning.
func (l *Line) Retention(fallback string) (d time.Duration, doubtful bool, err error) {
	if d, err = l.Duration(); err != nil {
		return 0, false, err
	}

	text := l.statement.Values()[0]
	unit := strings.TrimLeft(text, "+.0123456789")
	short := d > 0 && d < time.Hour

	// 1s is the shortest time that a trash takes, and so the way to do without one.
	fewSeconds := short && unit == "s" && text != "1s"
	ambiguous := d > 0 && d < 24*time.Hour && (unit == "" || unit == "m")

	slip := ambiguous || fewSeconds
	if slip {
		meaning := "seconds"
		if unit == "m" {
			meaning = "minutes"
		}
		l.Warn("%q is in %s: write hours, days or weeks, as in 30d", text, meaning)
	}

	doubtful = l.Doubtful(fallback)
	if short && !slip {
		l.Warn("%q is less than an hour: a mistake is seldom noticed that soon", text)
	}

	return d, doubtful, nil
}

// Errors returns the findings that keep a block from being used.
func Errors(findings []syntax.Finding) []syntax.Finding {
	return slices.DeleteFunc(slices.Clone(findings), func(f syntax.Finding) bool { return f.Advice })
}
