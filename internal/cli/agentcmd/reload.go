package agentcmd

import (
	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/daemon"
)

// newReloadCommand returns `drover agent reload`, which makes the agent reread its configuration. Unlike SIGHUP, it
// reports the result.
func newReloadCommand(env *ui.Env) *cobra.Command {
	return &cobra.Command{
		Use:   "reload",
		Short: "Tell the agent to read its configuration again",
		Long: `Tell the agent to read its configuration again, and wait until it is in force.
With a mistake in the file nothing changes: the agent names each line, and the
exit status is 1.`,
		Args: usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			client, err := local.Agent()
			if err != nil {
				return err
			}

			if err := client.Do(cmd.Context(), "POST", "/v1/reload", nil, nil); err != nil {
				return err
			}

			p := ui.NewPrinter(env)
			var s daemon.Snapshot

			// The reload has succeeded even if this call fails, and the log has the warnings too.
			_ = client.Do(cmd.Context(), "GET", "/v1/status", nil, &s)

			if err := drawWarnings(p, &s); err != nil {
				return err
			}

			return p.Printf("The configuration is in force.\n")
		},
	}
}
