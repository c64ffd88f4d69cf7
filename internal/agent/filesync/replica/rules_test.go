package replica

import (
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

func TestExcludes(t *testing.T) {
	var rules Rules
	for _, text := range []string{"*.swp", "/cache", "var/log", "tmp/"} {
		p, err := ParsePattern(text)
		must.NoError(t, err)
		rules.Exclude = append(rules.Exclude, p)
	}

	for name, want := range map[string]bool{
		"d/f.swp": true, "cache/f": true, "var/log": true, "d/tmp/f": true, ".drover-a": true, "d/.drover-a/f": true,
		".": false, "var": false, "d/cache": false, "d/var/log": false, "f.drover-a": false,
	} {
		equal(t, name, want, rules.Excludes(name))
	}

	for _, text := range []string{"**/f", "../f", ".", "/"} {
		_, err := ParsePattern(text)
		wantError(t, err, "expected a pattern")
	}
}
