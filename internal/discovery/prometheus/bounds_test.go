package prometheus

import (
	"errors"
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
