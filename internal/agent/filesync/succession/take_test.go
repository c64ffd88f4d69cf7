package succession

import (
	"testing"
	"time"
)

func TestSuccessor(t *testing.T) {
	type opinions = map[string]Opinion
	fit := func(silent, behind time.Duration) Opinion {
		return Opinion{silent * time.Second, behind * time.Second, true}
	}

	good := fit(4, 4)
	unfit := Opinion{Silent: 4 * time.Second}
	for _, row := range []struct {
		name         string
		opinions     opinions
		next, reason string
	}{
		{"the first that is fit", opinions{"b": unfit, "d": good, "e": good}, "d", ""},
		{"5 seconds behind", opinions{"b": fit(9, 9), "c": good, "d": good}, "b", ""},
		{"6 seconds behind", opinions{"b": fit(10, 10), "c": good, "d": good}, "c", ""},
		{"behind an unfit copy", opinions{"b": fit(10, 10), "c": unfit, "d": unfit}, "", "another server has heard more from a, and can't take over"},
		{"half of the receivers", opinions{"b": good, "c": good}, "", "only 2 of 4 receivers can be asked"},
		{"a receiver hears the origin", opinions{"b": good, "c": good, "e": fit(3, 3)}, "", "e still hears a"},
		{"the origin answers", opinions{"a": unfit, "b": good, "c": good, "d": good}, "", "a answers, but sends nothing"},
	} {
		t.Run(row.name, func(t *testing.T) {
			next, reason := successor([]string{"a", "b", "c", "d", "e"}, "a", row.opinions)
			if next != row.next || reason != row.reason {
				t.Errorf("got %q, %q; want %q, %q", next, reason, row.next, row.reason)
			}
		})
	}
}
