package walltime

import (
	"strings"
	"testing"
	"time"
)

// In 2026, Berlin skips from 02:00 to 03:00 on 29 March, and repeats that hour on 25 October from 01:00 UTC.
const berlin = "CET-1CEST,M3.5.0,M10.5.0/3"

func TestParse(t *testing.T) {
	for _, row := range []struct {
		name, tz, now, text string
		parse               func(string, time.Time) (time.Time, error)
		want                string // in UTC, or a part of the error
	}{
		{"today", "CST-8", "12-24 06:30", "9:03:59", ParsePast, "12-24 01:03:59"},
		{"yesterday", "CST-8", "12-24 06:30", "23:50", ParsePast, "12-23 15:50:00"},
		{"this second", "CST-8", "12-24 06:30", "14:30", ParsePast, "12-24 06:30:00"},
		{"a date", "<+0545>-5:45", "12-24 06:30", "2026-12-01 08:00", ParsePast, "12-01 02:15:00"},
		{"RFC 3339", "CST-8", "12-24 06:30", "2026-12-01T08:00:01.5Z", ParsePast, "12-01 08:00:01"},
		{"the future", "CST-8", "12-24 06:30", "2026-12-24 14:31", ParsePast, "it is 2026-12-24 14:30:00 now"},
		{"no time of day", "CST-8", "12-24 06:30", "2026-12-01", ParsePast, "expected a time"},
		{"first pass", berlin, "10-25 00:40", "02:30", ParsePast, "10-25 00:30:00"},
		{"first pass with date", berlin, "10-25 00:40", "2026-10-25 02:30", ParsePast, "10-25 00:30:00"},
		{"second pass, before it", berlin, "10-25 01:10", "02:30", ParsePast, "10-25 00:30:00"},
		{"second pass, after it", berlin, "10-25 01:40", "02:30", ParsePast, "write 2026-10-25T02:30:00+02:00 or 2026-10-25T02:30:00+01:00"},
		{"repeated yesterday", berlin, "10-26 00:10", "02:30", ParsePast, "occurs twice"},
		{"with its offset", berlin, "10-26 00:10", "2026-10-25 02:30+01:00", ParsePast, "10-25 01:30:00"},
		{"skipped", berlin, "03-29 10:00", "02:30", ParsePast, "does not exist"},
		{"skipped later today", berlin, "03-29 00:10", "02:30", ParsePast, "03-28 01:30:00"},
		{"tomorrow", "CST-8", "12-24 06:30", "14:00", ParseFuture, "12-25 06:00:00"},
		{"over already", "CST-8", "12-24 06:30", "2026-12-01 08:00", ParseFuture, "12-01 00:00:00"},
		{"repeated tomorrow", berlin, "10-24 12:00", "02:30", ParseFuture, "occurs twice"},
		{"only the second pass is left", berlin, "10-25 00:40", "02:30", ParseFuture, "10-25 01:30:00"},
		{"unknown zone", "Asia/Nowhere", "12-24 06:30", "05:00", ParsePast, "TZ is unknown"},
		{"unknown zone with offset", "Asia/Nowhere", "12-24 06:30", "2026-12-24T09:00+08:00", ParsePast, "12-24 01:00:00"},
	} {
		zone, _ := Zone(row.tz)
		now, err := time.Parse(time.DateTime, "2026-"+row.now+":00")
		if err != nil {
			t.Fatal(err)
		}

		at, err := row.parse(row.text, now.In(zone))
		got := at.UTC().Format(time.DateTime)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, row.want) {
			t.Errorf("%s: got %s, want %s", row.name, got, row.want)
		}
	}
}

func TestZone(t *testing.T) {
	for tz, known := range map[string]bool{"UTC": true, ":UTC0": true, berlin: true, "CST": false, "/dev/zero": false, "CST-8CDT,x": false} {
		if _, err := Zone(tz); (err == nil) != known {
			t.Errorf("%s: got %v, want known = %t", tz, err, known)
		}
	}
}

// FuzzFormat checks that each printed time is read back as the same second.
func FuzzFormat(f *testing.F) {
	for _, hour := range []int{0, 1, 2} {
		f.Add(uint32(time.Date(2026, 10, 25, hour, 30, 0, 0, time.UTC).Unix()), "02:30")
	}

	zone, _ := Zone(berlin)
	f.Fuzz(func(t *testing.T, second uint32, text string) {
		want := time.Unix(int64(second), 0).In(zone)
		if got, err := ParsePast(format(want), want.AddDate(0, 0, 2)); err != nil || !got.Equal(want) {
			t.Errorf("%s: got %v, %v", format(want), got, err)
		}
		if got, err := ParsePast(text, want); err == nil && got.After(want) {
			t.Errorf("%q at %v: got %v", text, want, got)
		}
	})
}
