package prometheus

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/discovery"
)

func TestReadingStopsAtTheLimit(t *testing.T) {
	group := func(n int) string { return `{"targets": [` + strings.Repeat(`"::1",`, n) + `"::1"]}` }
	for name, row := range map[string]struct {
		text   string
		isYAML bool
	}{
		"one group, cut off": {"[" + group(discovery.MaxRecords), false},
		"two groups":         {"[" + group(1) + "," + group(discovery.MaxRecords-2) + "]", false},
		"a flow in YAML":     {"[" + strings.Repeat("a,", maxIndicators), true},
		"a block in YAML":    {strings.Repeat("-\n", maxIndicators) + "-", true},
	} {
		if _, err := parse(row.text, row.isYAML); !errors.Is(err, discovery.ErrTooMany) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestKeysOfYAML(t *testing.T) {
	var most strings.Builder
	for i := range maxKeys {
		fmt.Fprintf(&most, "k%d: v, ", i)
	}

	for keys, refused := range map[string]bool{most.String(): false, most.String() + "a": true, "a, a": true} {
		_, err := parse("- labels: {"+keys+"}\n---\n", true)
		if (err != nil) != refused || refused && !strings.Contains(err.Error(), "each key once") {
			t.Errorf("%.20s: got %v", keys, err)
		}
	}
}

func TestAliasesOfYAML(t *testing.T) {
	anchor := "- labels: &a {k: " + strings.Repeat("v", 1<<20) + "}\n"
	for aliases, refused := range map[int]bool{30: false, 31: true} {
		_, err := parse(anchor+strings.Repeat("- labels: *a\n", aliases), true)
		if (err != nil) != refused || refused && !strings.Contains(err.Error(), "aliases expand") {
			t.Errorf("%d aliases: got %v", aliases, err)
		}
	}

	keys := ""
	for i := range maxKeys {
		keys += fmt.Sprintf("k%d: v, ", i)
	}

	_, err := parse("- labels: &a {"+keys+"}\n"+strings.Repeat("- labels: *a\n", 600), true)
	if err == nil || !strings.Contains(err.Error(), "aliases expand") {
		t.Errorf("aliases of many keys: got %v", err)
	}
}
