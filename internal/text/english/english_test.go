package english

import "testing"

func TestCount(t *testing.T) {
	for n, want := range []string{"0 servers", "1 server", "2 servers"} {
		if got := Count(n, "server"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestDistance(t *testing.T) {
	if got := EditDistance("wieght", "weight"); got != 2 {
		t.Errorf("EditDistance of a swap: got %d, want 2", got)
	}

	for _, row := range []struct {
		name, a, b string
		want       int
	}{
		{"equal", "weight", "weight", 0},
		{"empty", "", "wrr", 3},
		{"a missing letter", "conect", "connect", 1},
		{"a wrong letter", "wlc", "wlk", 1},
		{"a swap", "wieght", "weight", 1},
		{"several edits", "kitten", "sitting", 3},
	} {
		there := TypoDistance(row.a, row.b)
		back := TypoDistance(row.b, row.a)
		if there != row.want || back != row.want {
			t.Errorf("%s: got %d and %d, want %d", row.name, there, back, row.want)
		}
	}
}
