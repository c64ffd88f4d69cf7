package nginx

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/text/lazy"
)

var (
	timePart = lazy.Compile(`^(\d{1,9})(ms|[smhdwMy]|$) *`)
	sizeText = lazy.Compile(`^(\d{1,9})([kmg]?)$`)
)

var timeUnits = map[string]time.Duration{
	"ms": time.Millisecond,
	"":   time.Second,
	"s":  time.Second,
	"m":  time.Minute,
	"h":  time.Hour,
	"d":  24 * time.Hour,
	"w":  7 * 24 * time.Hour,
	"M":  30 * 24 * time.Hour,
	"y":  365 * 24 * time.Hour,
}

func duration(text string) (total time.Duration, err error) {
	for rest := text; ; {
		m := timePart.FindStringSubmatch(rest)
		if m == nil {
			return 0, fmt.Errorf("%q: expected a time such as 30s", text)
		}

		n, _ := strconv.Atoi(m[1])
		if float64(total)+float64(n)*float64(timeUnits[m[2]]) > float64(100*timeUnits["y"]) {
			return 0, errors.New("expected at most 100 years")
		}

		total += time.Duration(n) * timeUnits[m[2]]
		rest = rest[len(m[0]):]
		if rest == "" {
			return total, nil
		}
	}
}

// time returns the time that a directive sets, or 0 if d is nil.
func (d *directive) time() time.Duration {
	if d == nil {
		return 0
	}

	t, err := duration(d.arg(0))
	if err != nil {
		d.Refuse("%v", err)
	}

	return t
}

func size(text string) (int64, error) {
	m := sizeText.FindStringSubmatch(strings.ToLower(text))
	if m == nil {
		return 0, fmt.Errorf("%q: expected a size such as 10m", text)
	}

	n, _ := strconv.ParseInt(m[1], 10, 64)
	if m[2] != "" {
		n <<= 10 * (1 + strings.Index("kmg", m[2]))
	}

	return n, nil
}

func number(text string, low, high int) (int, error) {
	n, err := strconv.Atoi(text)
	if err != nil || n < low || n > high {
		return 0, fmt.Errorf("%q: expected a number from %d to %d", text, low, high)
	}
	return n, nil
}
