// Package walltime parses and prints times as a clock on the wall shows them. It never guesses: it refuses a time that
// summer time skips or repeats. docs/limits.md#values has the grammar.
package walltime

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// A direction says on which side of the present a time is expected.
type direction int

const (
	past   direction = -1
	future direction = 1
)

const (
	offsetLayout = "Z07:00"
	exactLayout  = time.DateTime + offsetLayout
)

// ParsePast parses "14:03", "14:03:59", "2026-12-24 14:03" or RFC 3339, to the second. Without an offset the time is in
// the zone of now. A time of day means its latest occurrence. A time in the future is an error.
func ParsePast(text string, now time.Time) (time.Time, error) {
	t, err := parse(text, now, past)
	if err == nil && t.After(now) {
		return time.Time{}, fmt.Errorf("%q is in the future: it is %s now", text, format(now))
	}
	return t, err
}

// ParseFuture parses the same forms as ParsePast. A time of day means its next occurrence. A date may lie in the past.
func ParseFuture(text string, now time.Time) (time.Time, error) { return parse(text, now, future) }

// ErrForm is wrapped by the error for a text that is no time at all.
var ErrForm = errors.New(`expected a time such as 14:03, 14:03:59 or "2026-12-24 14:03"`)

func parse(text string, now time.Time, side direction) (time.Time, error) {
	spaced := strings.Replace(text, "T", " ", 1)
	if t, ok := parseAny(spaced, exactLayout, "2006-01-02 15:04"+offsetLayout); ok {
		return t, nil
	}

	wall, hasDate := parseAny(spaced, time.DateTime, "2006-01-02 15:04")
	if !hasDate {
		clock, ok := parseAny(text, time.TimeOnly, "15:04")
		if !ok {
			return time.Time{}, fmt.Errorf("%q: %w", text, ErrForm)
		}
		wall = nearestDay(clock, now, side)
	}

	if now.Location() == unknownZone {
		return time.Time{}, fmt.Errorf("%q: the time zone in TZ is unknown: correct it, or add a date and offset, as in %s",
			text, now.Format(time.RFC3339))
	}

	all := instants(wall, now.Location())
	switch fitting := onSide(all, now, side); {
	case len(all) == 0:
		return time.Time{}, fmt.Errorf("%q does not exist: the clocks skip it on %s", text, wall.Format(time.DateOnly))
	case len(fitting) == 0:
		return all[0], nil
	case len(fitting) == 1:
		return fitting[0], nil
	}

	return time.Time{}, fmt.Errorf("%q occurs twice, because the clocks go back: write %s or %s",
		text, all[0].Format(time.RFC3339), all[1].Format(time.RFC3339))
}

func parseAny(text string, layouts ...string) (time.Time, bool) {
	for _, layout := range layouts {
		if t, err := time.Parse(layout, text); err == nil {
			return t.Truncate(time.Second), true
		}
	}
	return time.Time{}, false
}

// nearestDay adds a date to a time of day: today if that lies on the expected side of now, or else
// yesterday or tomorrow.
func nearestDay(clock, now time.Time, side direction) time.Time {
	wall := time.Date(now.Year(), now.Month(), now.Day(), clock.Hour(), clock.Minute(), clock.Second(), 0, time.UTC)
	all := instants(wall, now.Location())
	skipped := len(all) == 0 && wall.Compare(wallOf(now)) == int(side)
	if skipped || len(onSide(all, now, side)) > 0 {
		return wall
	}

	return wall.AddDate(0, 0, int(side))
}

// onSide returns the times that lie on the given side of now, or equal it.
func onSide(all []time.Time, now time.Time, side direction) []time.Time {
	return slices.DeleteFunc(slices.Clone(all), func(t time.Time) bool { return t.Compare(now) == -int(side) })
}

// wallOf returns what the clocks of t's zone show at t, as a time in UTC.
func wallOf(t time.Time) time.Time {
	_, offset := t.Zone()
	return t.UTC().Add(time.Duration(offset) * time.Second)
}

// instants returns the times at which the clocks of a zone show wall, oldest first. There are none, one or two.
func instants(wall time.Time, zone *time.Location) (all []time.Time) {
	for days := -1; days <= 1; days++ {
		_, offset := wall.AddDate(0, 0, days).In(zone).Zone()
		t := wall.Add(-time.Duration(offset) * time.Second).In(zone)
		if wallOf(t).Equal(wall) && !slices.ContainsFunc(all, t.Equal) {
			all = append(all, t)
		}
	}

	return all
}

// Format returns t as a local date and time that ParsePast reads back. It adds the offset only in the hour that the end
// of summer time repeats.
func Format(t time.Time) string { return format(t.Local()) }

func format(t time.Time) string {
	if len(instants(wallOf(t), t.Location())) > 1 {
		return t.Format(exactLayout)
	}
	return t.Format(time.DateTime)
}
