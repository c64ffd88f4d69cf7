package completion

import (
	"testing"

	"github.com/drover-lvs/drover/test/clitest"
)

func TestCompletionOffersNoShellCode(t *testing.T) {
	got, _ := completions([]string{"VI_1", "$(date)", "a\nb", "`date`", "主", "tcp/[2001:db8::1]:80"}, "")
	clitest.Equal(t, "names", []string{"VI_1", "tcp/[2001:db8::1]:80", "主"}, got)
}
