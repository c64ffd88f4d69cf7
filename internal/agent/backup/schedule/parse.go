package schedule

import (
	"fmt"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/text/units"
)

// Parse reads "sunday 03:00", "mon-fri,sun 03:00", "daily 03:00", "03:00", "hourly", "every 15min" or "never".
func Parse(words []string) (When, error) {
	w := When{text: strings.Join(words, " ")}
	words = strings.Fields(strings.ToLower(strings.ReplaceAll(w.text, ",", " ")))
	var ok bool
	switch {
	case len(words) == 1 && (words[0] == "never" || words[0] == "off"):
		return When{}, nil
	case len(words) == 1 && words[0] == "hourly":
		w.every = time.Hour
		ok = true
	case len(words) > 1 && words[0] == "every":
		var err error
		w.every, err = units.ParseDuration(strings.Join(words[1:], ""))
		ok = err == nil && w.every >= time.Second
	case len(words) > 0:
		at, err := time.Parse("15:04", words[len(words)-1])
		w.hour = at.Hour()
		w.minute = at.Minute()
		w.days, ok = parseDays(words[:len(words)-1])
		ok = ok && err == nil
	}

	if !ok {
		return When{}, fmt.Errorf("%q: expected a schedule, as sunday 03:00, mon-sat 03:00, daily 03:00, hourly or every 15min", w.text)
	}

	return w, nil
}

func parseDays(words []string) (days [7]bool, ok bool) {
	if len(words) == 0 || len(words) == 1 && words[0] == "daily" {
		words = []string{"sun-sat"}
	}

	for _, word := range words {
		from, to, isRange := strings.Cut(word, "-")
		if !isRange {
			to = from
		}

		first, last := weekday(from), weekday(to)
		if first < 0 || last < 0 {
			return days, false
		}

		for day := first; day != last; day = (day + 1) % 7 {
			days[day] = true
		}

		days[last] = true
	}

	return days, true
}

// weekday returns the day whose name begins with name, which needs at least three letters. It returns -1 if no day
// matches.
func weekday(name string) time.Weekday {
	for day := time.Sunday; day <= time.Saturday; day++ {
		if len(name) >= 3 && strings.HasPrefix(strings.ToLower(day.String()), name) {
			return day
		}
	}
	return -1
}
