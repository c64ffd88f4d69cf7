package failovercmd

import (
	"testing"
	"time"
)

func TestHandoverText(t *testing.T) {
	now := time.Now()
	for left, want := range map[time.Duration]string{
		2*time.Hour - 4*time.Second:    "2h",
		70 * time.Minute:               "1h",
		15*time.Minute - 4*time.Second: "15m",
		9900 * time.Millisecond:        "10s",
	} {
		if got := handoverText(now, now.Add(left)); got != "stays BACKUP for "+want {
			t.Errorf("with %v left: got %q, want %s", left, got, want)
		}
	}
}
