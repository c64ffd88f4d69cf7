package config

import (
	"os"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/config/keyword"
)

// TestKeywords: every keyword that keepalived knows has a row with a status, and what does nothing
// or is refused says why.
func TestKeywords(t *testing.T) {
	t.Parallel()

	known := map[string]bool{}
	for _, section := range pageSections(nil, nil) {
		for _, e := range section.Entries {
			if e.Status != keyword.Acted && e.Help == "" {
				t.Errorf("%s in %s: status %q without a remark", e.Name, section.Title, e.Status)
			}
			for _, name := range append([]string{e.Name}, e.Aliases...) {
				known[name] = true
			}
		}
	}

	list, err := os.ReadFile("testdata/keywords.txt")
	if err != nil {
		t.Fatal(err)
	}

	n := 0
	for name := range strings.FieldsSeq(string(list)) {
		n++
		if !known[name] {
			t.Errorf("%s has no row", name)
		}
	}

	if n < 364 {
		t.Errorf("%d keywords in the list: want 364 or more", n)
	}
}
