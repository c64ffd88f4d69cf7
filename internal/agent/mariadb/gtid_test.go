package mariadb

import (
	"fmt"
	"testing"
)

func TestCompareGTIDs(t *testing.T) {
	for _, c := range []struct {
		name, ours, theirs, lacks, farthest string
		behind                              uint64
	}{
		{"level", "0-1-5", "0-1-5", "", "0-1-5", 0},
		{"ahead", "0-1-6", "0-1-5", "", "0-1-6", 0},
		{"behind", "0-1-3", "0-1-5", "0-1-5", "0-1-5", 2},
		{"another server has used the number", "0-1-5", "0-2-5", "0-2-5", "0-1-5", 0},
		{"another domain", "0-1-9", "0-1-5,7-1-3", "7-1-3", "0-1-9,7-1-3", 3},
		{"a gap in a set", "A:1-2:5-9", "A:1-5,B:1", "A:3-4,B:1", "A:1-9,B:1", 3},
	} {
		ours, theirs := set(t, c.ours), set(t, c.theirs)
		got := fmt.Sprint(ours.lacks(theirs), farthest(ours, theirs), ours.behind(theirs))
		if want := fmt.Sprint(set(t, c.lacks), set(t, c.farthest), c.behind); got != want {
			t.Errorf("%s: got %s, want %s", c.name, got, want)
		}
	}
}

func TestHistoryUpToAPosition(t *testing.T) {
	if got, want := set(t, "0-2-9,0-1-4,0-3-12,7-1-1").upTo(set(t, "0-2-7")).String(), "0-1-4,0-2-7"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
