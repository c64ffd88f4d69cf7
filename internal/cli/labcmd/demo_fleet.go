package labcmd

import (
	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/lab/demo"
)

// newDemoFleet returns `drover demo fleet`, which demonstrates directors that are all active.
func newDemoFleet(env *ui.Env) *cobra.Command {
	var options demoOptions
	cmd := &cobra.Command{
		Use:   "fleet",
		Short: "Watch three active directors behind a BGP router",
		Long: `Watch three directors announce one VIP to a real router, bird2. A server appears
through a registry. Then a director loses power under load, and the demo counts
the broken transfers.

It builds a lab, and removes it at the end.`,
		Args: usage.NoArgs,
		RunE: func(*cobra.Command, []string) error { return runSingleDemo(env, options, demo.RunFleet) },
	}

	cmd.Flags().StringVar(&options.name, "name", "demo-fleet", "name of the lab")
	cmd.Flags().BoolVar(&options.json, "json", false, "print only the result of the checks, as JSON")
	return cmd
}
