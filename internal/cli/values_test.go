package cli

import (
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/drover-lvs/drover/internal/cli/ui"
)

// TestDurationOptions: no option reads a duration with pflag's own parser, which knows no days.
func TestDurationOptions(t *testing.T) {
	seen := 0
	var visit func(*cobra.Command)
	visit = func(cmd *cobra.Command) {
		cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if f.Value.Type() != "duration" {
				return
			}

			seen++
			if f.Value.Set("1w1d") != nil || f.Value.String() != "192h0m0s" {
				t.Errorf("%s --%s does not take 1w1d: define it with units.Duration", cmd.CommandPath(), f.Name)
			}
		})

		for _, sub := range cmd.Commands() {
			visit(sub)
		}
	}

	visit(newRootCommand(ui.SystemEnv()))
	if seen < 10 {
		t.Errorf("found only %d options with a duration", seen)
	}
}
