package proxyconf

import (
	"fmt"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

func TestExceptedWildcardsAndRanges(t *testing.T) {
	for line, want := range map[string]string{
		"allow 192.0.2.0/23 !192.0.3.*":               "[192.0.2.0/24]",
		"allow 192.0.2.0/24 !192.0.2.128-192.0.2.255": "[192.0.2.0/25]",
		"allow 192.0.2.0/24 !192.0.2.1x":              "[192.0.2.0/24]",
	} {
		c, findings, err := Parse("f", "drover { site * { status 204\n"+line+"\n} }")
		must.NoError(t, err)

		if got := fmt.Sprint(c.Sites[0].Guards.Allow); got != want || len(findings) != 1 {
			t.Errorf("%s: got %s and %v, want %s and a warning", line, got, findings, want)
		}
	}
}
