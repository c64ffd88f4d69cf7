package backup

import "testing"

func TestStale(t *testing.T) {
	for _, row := range []struct {
		name    string
		writers int
		unheard []string
		want    bool
	}{
		{"no status", 0, nil, false},
		{"a receiver in sync", 1, nil, false},
		{"a receiver that is cut off", 1, []string{"origin"}, true},
		{"one of two, without the origin", 2, []string{"origin"}, true},
		{"the origin, without the other", 2, []string{"b"}, false},
		{"two of three, without the origin", 3, []string{"origin"}, false},
		{"the origin, alone of three", 3, []string{"b", "c"}, true},
	} {
		tree := SyncedTree{Origin: "origin", Writers: row.writers, Unheard: map[string]string{}}
		for _, server := range row.unheard {
			tree.Unheard[server] = "away"
		}

		if got := tree.stale(); got != row.want {
			t.Errorf("%s: got %v", row.name, got)
		}
	}
}
