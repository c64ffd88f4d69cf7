package gtid

import (
	"fmt"
	"strings"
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
		ours, theirs := parse(t, c.ours), parse(t, c.theirs)
		got := fmt.Sprint(ours.Lacks(theirs), Farthest(ours, theirs), ours.Behind(theirs))
		if want := fmt.Sprint(parse(t, c.lacks), parse(t, c.farthest), c.behind); got != want {
			t.Errorf("%s: got %s, want %s", c.name, got, want)
		}
	}
}

func TestHistoryUpToAPosition(t *testing.T) {
	if got, want := parse(t, "0-2-9,0-1-4,0-3-12,7-1-1").UpTo(parse(t, "0-2-7")).String(), "0-1-4,0-2-7"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// parse reads a list in which A and B stand for UUIDs.
func parse(t *testing.T, text string) List {
	t.Helper()

	list, err := Parse(strings.NewReplacer("A", a, "B", b).Replace(text))
	if err != nil {
		t.Fatal(err)
	}
	return list
}

func TestParseIsStricterThanScan(t *testing.T) {
	for _, c := range []struct {
		text          string
		scans, parses bool
	}{
		{"0-1-5", true, true},
		{" 0-1-5", true, true},
		{"0-1-5'", true, false},
		{"0-01-5", true, false},
		{"0-1", false, false},
		{"4294967296-1-5", false, false},
		{"", false, true},
	} {
		g, ok := Scan(c.text)
		if ok != c.scans || ok && g != (ID{Server: 1, Seq: 5}) {
			t.Errorf("Scan(%q) = %v, %t", c.text, g, ok)
		}

		if list, err := Parse(c.text); (err == nil) != c.parses {
			t.Errorf("Parse(%q) = %v, %v", c.text, list, err)
		}
	}
}
