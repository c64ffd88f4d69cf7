package labcmd

import (
	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/lab/demo"
)

// newDemoProxy returns `drover demo proxy`, which demonstrates layer 7 behind layer 4.
func newDemoProxy(env *ui.Env) *cobra.Command {
	var options demoOptions
	cmd := &cobra.Command{
		Use:   "proxy",
		Short: "Watch two proxies dispatch HTTPS by path and cookie",
		Long: `Watch two proxies behind one VIP send pictures, CSS and JS to static servers,
keep each visitor on one PHP server, and admit only one network to a folder.
Then the demo kills a PHP server under load, and counts the failed pages.

It builds a lab with nginx and PHP, and removes it at the end.`,
		Args: usage.NoArgs,
		RunE: func(*cobra.Command, []string) error { return runSingleDemo(env, options, demo.RunProxy) },
	}

	cmd.Flags().StringVar(&options.name, "name", "demo-proxy", "name of the lab")
	cmd.Flags().BoolVar(&options.json, "json", false, "print only the result of the checks, as JSON")
	return cmd
}
