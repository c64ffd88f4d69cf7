package flavor

import (
	"fmt"
	"testing"
)

func TestVersions(t *testing.T) {
	for text, want := range map[string]string{
		"10.11.6-MariaDB-0+deb12u1-log": "MariaDB 10.11.6 <nil>",
		"5.5.5-10.11.6-MariaDB":         "MariaDB 10.11.6 <nil>",
		"8.0.39-0ubuntu0.24.04.2":       "MySQL 8.0.39 <nil>",
		"8.0.26":                        "MySQL 8.0.26 <nil>",
		"8.4.2-2":                       "MySQL 8.4.2 <nil>",
		"8.0.25":                        "MySQL 8.0.25 this is MySQL 8.0.25: Drover needs MySQL 8.0 (8.0.26 or later) or 8.4",
		"5.7.44-log":                    "MySQL 5.7.44 this is MySQL 5.7.44: Drover needs MySQL 8.0 (8.0.26 or later) or 8.4",
		"9.6.0":                         "MySQL 9.6.0 this is MySQL 9.6.0: Drover needs MySQL 8.0 (8.0.26 or later) or 8.4",
	} {
		v, err := Parse(text)
		if got := fmt.Sprint(v, v.CheckMySQL()); got != want || err != nil {
			t.Errorf("%s: got %q, %v; want %q", text, got, err, want)
		}
	}

	if v, err := Parse("eight"); err == nil {
		t.Errorf("read %s from a word", v)
	}

	v := (Version{MySQL, 8, 0, 33})
	if !v.AtLeast(8, 0, 33) || !v.AtLeast(5, 7, 44) || v.AtLeast(8, 0, 34) || v.AtLeast(8, 4, 0) {
		t.Errorf("AtLeast misplaces %s", v)
	}
}
