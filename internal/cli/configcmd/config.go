package configcmd

import (
	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/config/parts"
)

// newConfigCommand returns `drover config`, which checks, shows, formats or applies a keepalived.conf.
func newConfigCommand(env *ui.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "config",
		Short: "Check, show, format or apply a keepalived.conf",
		Args:  usage.NoSubcommand,
		RunE:  func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}

	cmd.AddCommand(
		newCheckCommand(env),
		newShowCommand(env),
		newFormatCommand(env),
		newKeywordsCommand(env),
		newTestAlertsCommand(env),
	)
	cmd.AddCommand(editCommands(env)...)
	cmd.AddCommand(sharingCommands(env)...)

	return cmd
}

func newKeywordsCommand(env *ui.Env) *cobra.Command {
	return &cobra.Command{
		Use:   "keywords",
		Short: "List which keywords of keepalived.conf Drover supports",
		Args:  usage.NoArgs,
		RunE:  func(*cobra.Command, []string) error { return parts.WriteKeywords(env.Stdout) },
	}
}
