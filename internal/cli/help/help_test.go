package help

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/clitest"
)

func TestWrapHelpLine(t *testing.T) {
	words := strings.Repeat("abcd ", 13) + "end"
	for line, want := range map[string]string{
		words + " of-a-long-sentence":   words + "\nof-a-long-sentence",
		"  name    " + words + " more":  "  name    " + words + "\n          more",
		"  drover " + words + " --json": "  drover " + words + " \\\n    --json",
	} {
		clitest.Equal(t, line, want, wrapHelpLine(line))
	}
}
