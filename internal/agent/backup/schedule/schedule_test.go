package schedule

import (
	"strings"
	"testing"
	"time"
	_ "time/tzdata" // a small machine may have no zones

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/test/must"
)

func berlin(t *testing.T, text string) time.Time {
	t.Helper()
	zone, err := time.LoadLocation("Europe/Berlin")
	must.NoError(t, err)
	at, err := time.ParseInLocation("2006-01-02 15:04", text, zone)
	must.NoError(t, err)
	return at
}

func parsed(t *testing.T, text string) When {
	t.Helper()
	w, err := Parse(strings.Fields(text))
	must.NoError(t, err)
	return w
}

func TestNext(t *testing.T) {
	for _, row := range []struct {
		name, when, after string
		want              []string
	}{
		{"a day", "Sunday 03:00", "2026-01-04 03:00", []string{"Sun 11 03:00", "Sun 18 03:00"}},
		{"over the weekend", "sat-mon, wed 3:05", "2026-01-04 00:00", []string{"Sun 04 03:05", "Mon 05 03:05", "Wed 07 03:05", "Sat 10 03:05"}},
		{"an interval", "every 15 min", "2026-01-04 00:07", []string{"Sun 04 00:15", "Sun 04 00:30"}},
		{"hourly", "hourly", "2026-01-04 23:07", []string{"Mon 05 00:00"}},
		{"an hour that is skipped", "daily 02:30", "2026-03-28 12:00", []string{"Sun 29 03:30", "Mon 30 02:30"}},
		{"an hour that comes twice", "02:30", "2026-10-24 12:00", []string{"Sun 25 02:30", "Mon 26 02:30"}},
	} {
		t.Run(row.name, func(t *testing.T) {
			var got []string
			for w, at := parsed(t, row.when), berlin(t, row.after); len(got) < len(row.want); {
				at = w.Next(at)
				got = append(got, at.Format("Mon 02 15:04"))
			}

			if diff := cmp.Diff(row.want, got); diff != "" {
				t.Errorf("runs (-want +got):\n%s", diff)
			}
		})
	}
}

func TestDue(t *testing.T) {
	now := berlin(t, "2026-01-06 12:00") // a Tuesday
	for _, row := range []struct {
		name, when string
		last       time.Time
		want       bool
	}{
		{"the first", "sun 03:00", time.Time{}, true},
		{"done, and noted in UTC", "sun 03:00", berlin(t, "2026-01-04 03:00").UTC(), false},
		{"missed", "sun 03:00", berlin(t, "2025-12-28 03:00"), true},
		{"caught up", "sun 03:00", berlin(t, "2026-01-06 11:00"), false},
		{"this very moment", "12:00", berlin(t, "2026-01-06 11:00"), true},
		{"a clock that is a little ahead", "sun 03:00", berlin(t, "2026-01-06 12:01"), false},
		{"a clock that was years ahead", "sun 03:00", berlin(t, "2036-01-06 12:00"), true},
		{"never", "never", time.Time{}, false},
	} {
		if got := parsed(t, row.when).Due(row.last, now); got != row.want {
			t.Errorf("%s: due is %t", row.name, got)
		}
	}
}

func TestRefused(t *testing.T) {
	for _, text := range []string{"", "sunday", "sunday 25:00", "s 03:00", "mon- 03:00", "every", "every 0", "every day", "0 3 * * *"} {
		_, err := Parse(strings.Fields(text))
		if err == nil || !strings.Contains(err.Error(), "expected a schedule") {
			t.Errorf("%q: %v", text, err)
		}
	}
}
