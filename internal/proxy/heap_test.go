package proxy

import "testing"

func TestGCPercent(t *testing.T) {
	for _, c := range []struct {
		name        string
		live, sites int64
		want        int
	}{
		{"before the first collection", 0, 0, 400},
		{"few connections", 8 << 20, 1, 200},
		{"many sites", 32 << 20, 10_240, 300},
		{"many connections", 1 << 30, 1, 75},
	} {
		if got := gcPercent(c.live, c.sites); got != c.want {
			t.Errorf("%s: GOGC is %d, want %d", c.name, got, c.want)
		}
	}
}
