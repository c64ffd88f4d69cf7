package units

import (
	"strconv"
	"strings"
	"testing"
	"time"
)

var durations = map[string]time.Duration{
	"0": 0, "30": 30 * time.Second, "1.5": 1500 * time.Millisecond, ".5s": 500 * time.Millisecond, "+5m": 5 * time.Minute,
	"010": 10 * time.Second, "250ms": 250 * time.Millisecond, "10min": 10 * time.Minute, "1h30m": 90 * time.Minute,
	"7d": 168 * time.Hour, "1.5d": 36 * time.Hour, "1w2days": 216 * time.Hour, "4w": 672 * time.Hour, "7µs": 7 * time.Microsecond,
}

func TestParseDuration(t *testing.T) {
	for text, want := range durations {
		if got, err := ParseDuration(text); err != nil || got != want {
			t.Errorf("%q: got %v, %v; want %v", text, got, err, want)
		}
	}

	for _, text := range []string{
		"", "+", ".", "d", "-1", "1h30", "6M", "6mo", "1y", "1,5h", "1.2.3s", "1e3", "0x10", "1_0", "1 h", "inf", "999999w",
		"15000w15000w", strings.Repeat("1s", 1000),
	} {
		if got, err := ParseDuration(text); err == nil {
			t.Errorf("%q: got %v, want an error", text, got)
		}
	}
}

func TestParseSize(t *testing.T) {
	const refused = -1
	for text, want := range map[string]int64{
		"0": 0, "512": 512, "5B": 5, "2k": 2048, "+1GB": 1 << 30, "1.5M": 3 << 19, "2TiB": 2 << 40,
		"": refused, "G": refused, "1.5": refused, "-1K": refused, "1G5M": refused, "1P": refused, "9999999T": refused,
	} {
		if got, err := ParseSize(text); (err != nil) != (want == refused) || err == nil && got != want {
			t.Errorf("%q: got %d, %v; want %d", text, got, err, want)
		}
	}
}

// FuzzDuration checks that an option takes what Go's own parser takes, with the same meaning.
func FuzzDuration(f *testing.F) {
	for text := range durations {
		f.Add(text)
		f.Add("-" + text)
	}

	f.Fuzz(func(t *testing.T, text string) {
		var got, again DurationFlag
		err := got.Set(text)
		want, goErr := time.ParseDuration(text)
		if goErr == nil && len(text) <= maxLength && want.Abs() < 1<<62 && (err != nil || (time.Duration(got)-want).Abs() > maxLength) {
			t.Errorf("got %v, %v; want %v", &got, err, want)
		}
		if err := again.Set(got.String()); err != nil || again != got {
			t.Errorf("%v is read back as %v, %v", &got, &again, err)
		}
	})
}

func FuzzSize(f *testing.F) {
	f.Add("1.5GiB")
	f.Add("9223372036854775807")

	f.Fuzz(func(t *testing.T, text string) {
		got, err := ParseSize(text)
		want, plain := strconv.ParseUint(text, 10, 63)
		if got < 0 || plain == nil && len(text) <= maxLength && (err != nil || got != int64(want)) {
			t.Errorf("got %d, %v", got, err)
		}
	})
}

func TestFlagsTakeGoNumbers(t *testing.T) {
	var size SizeFlag
	if err := size.Set("0x100"); err != nil || size != 256 {
		t.Errorf("size 0x100: got %d, %v", size, err)
	}

	var timeout DurationFlag
	if err := timeout.Set("0x10"); err != nil || time.Duration(timeout) != 16*time.Second {
		t.Errorf("duration 0x10: got %v, %v", &timeout, err)
	}
}
