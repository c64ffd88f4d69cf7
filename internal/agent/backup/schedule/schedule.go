// Package schedule computes when a job is due, in the time zone of the times passed to it. It never reads the clock. A
// job that was missed while the machine was off is due at the next check.
package schedule

import "time"

// A When is a time of day on some days of the week, or an interval. The zero When is never.
type When struct {
	text         string
	days         [7]bool // by time.Weekday
	hour, minute int
	every        time.Duration
}

// String returns the schedule as it was written.
func (w When) String() string {
	if w == (When{}) {
		return "never"
	}
	return w.text
}

// Next returns the first run later than after, or the zero time for never. A time of day that daylight saving time
// skips or repeats has one run that day.
func (w When) Next(after time.Time) time.Time {
	if w.every > 0 {
		return after.Truncate(w.every).Add(w.every) // on a grid, so that runs do not drift by their own length
	}

	year, month, today := after.Date()
	for day := today; day <= today+len(w.days); day++ {
		weekday := time.Date(year, month, day, 0, 0, 0, 0, time.UTC).Weekday()
		at := time.Date(year, month, day, w.hour, w.minute, 0, 0, after.Location())
		if w.days[weekday] && at.After(after) {
			return at
		}
	}

	return time.Time{}
}

// skew is how far in the future the last run may lie and still count. It allows for another machine's clock or a small
// correction of ours.
const skew = 5 * time.Minute

// Due reports whether a job that last ran at last (zero for never) must run now. A last run in the future means that a
// clock was wrong. Waiting could take years, so the job is due. The caller must then pass that new run as last, not the
// run with the latest date.
func (w When) Due(last, now time.Time) bool {
	if w == (When{}) {
		return false
	}
	last = last.Round(0).In(now.Location())
	now = now.Round(0)
	return last.IsZero() || last.After(now.Add(skew)) || !w.Next(last).After(now)
}
