package human

import (
	"fmt"
	"time"
)

// Duration formats d in its largest unit: "850ms", "12s", "3m", "5h" or "2d".
func Duration(d time.Duration) string {
	switch {
	case d < time.Second:
		return fmt.Sprintf("%dms", max(d, 0).Milliseconds())
	case d < time.Minute:
		return fmt.Sprintf("%ds", int(d.Seconds()))
	case d < time.Hour:
		return fmt.Sprintf("%dm", int(d.Minutes()))
	case d < 48*time.Hour:
		return fmt.Sprintf("%dh", int(d.Hours()))
	}

	return fmt.Sprintf("%dd", int(d.Hours()/24))
}

// Ago formats the age of an event, as in "3m ago". The zero time stands for the daemon's start, and becomes "start".
func Ago(now, t time.Time) string {
	if t.IsZero() {
		return "start"
	}
	return Duration(now.Sub(t)) + " ago"
}

// Elapsed formats a job's duration: "40 ms", "4.2 s", "3 min 12 s", "2 h 5 min".
func Elapsed(d time.Duration) string {
	switch seconds := int(d.Round(time.Second).Seconds()); {
	case d < time.Second:
		return fmt.Sprintf("%d ms", max(d, 0).Milliseconds())
	case seconds < 10:
		return fmt.Sprintf("%.2g s", d.Seconds())
	case seconds < 60:
		return fmt.Sprintf("%d s", seconds)
	case seconds < 3600:
		return fmt.Sprintf("%d min %d s", seconds/60, seconds%60)
	default:
		return fmt.Sprintf("%d h %d min", seconds/3600, seconds%3600/60)
	}
}
