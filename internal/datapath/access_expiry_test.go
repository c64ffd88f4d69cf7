package datapath

import (
	"math"
	"testing"
	"time"
)

func TestExpiryStays(t *testing.T) {
	want := time.Date(2026, 12, 24, 18, 0, 0, 0, time.UTC)
	for _, fraction := range []time.Duration{0, 200 * time.Millisecond, 700 * time.Millisecond} {
		boot := want.Add(-time.Hour + fraction)
		if got := expiryTime(expirySecond(want, boot), boot.Add(-time.Microsecond)); !got.Equal(want) {
			t.Errorf("boot at %v: got %v, want %v", boot, got, want)
		}
	}

	if got := expirySecond(want.AddDate(73, 0, 0), want); got != math.MaxInt32 {
		t.Errorf("73 years: got second %d, which the data path takes for the past", got)
	}
}
