package labcmd

import (
	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/lab/demo"
)

// newDemoData returns `drover demo data`, which demonstrates file sync and the restore of a lost database table.
func newDemoData(env *ui.Env) *cobra.Command {
	var options demoOptions
	cmd := &cobra.Command{
		Use:   "data",
		Short: "Watch files stay in step, and a lost table come back",
		Long: `Watch a page that is edited on one server appear on the others. Then the demo
destroys a folder and a table, and brings both back from its backups. Last it
changes a row on a replica, finds it, and repairs it.

It builds a lab with nginx, sshd, rsync and MariaDB, and removes it at the end.`,
		Args: usage.NoArgs,
		RunE: func(*cobra.Command, []string) error { return runSingleDemo(env, options, demo.RunData) },
	}

	cmd.Flags().StringVar(&options.name, "name", "demo-data", "name of the lab")
	cmd.Flags().BoolVar(&options.json, "json", false, "print only the result of the checks, as JSON")
	return cmd
}
