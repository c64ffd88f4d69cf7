package help

import (
	"strings"
	"testing"

	"github.com/spf13/pflag"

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

func TestPlainSwitchesKeepTheirOrder(t *testing.T) {
	flags := pflag.NewFlagSet("load", pflag.ContinueOnError)
	flags.SortFlags = false
	flags.Bool("json", false, "print JSON")
	flags.Int("clients", 4, "how many")

	want := "      --json          print JSON\n" +
		"      --clients int   how many (default 4)\n"
	clitest.Equal(t, "the help", want, withPlainSwitches(flags).FlagUsages())
}
