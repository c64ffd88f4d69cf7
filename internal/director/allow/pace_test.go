package allow

import "testing"

// TestInUse: the part keeps its quick pace while it has rules to keep, or has failed to remove them.
func TestInUse(t *testing.T) {
	for name, c := range map[string]struct {
		part *Part
		want bool
	}{
		"no allow lines":   {&Part{}, false},
		"allow lines":      {&Part{services: make([]service, 1)}, true},
		"a failed removal": {&Part{failed: true}, true},
	} {
		if got := c.part.inUse(); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
