package cli

import (
	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/completion"
	"github.com/drover-lvs/drover/internal/cli/help"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/version"
)

// newRootCommand returns the whole tree of commands.
func newRootCommand(env *ui.Env) *cobra.Command {
	root := &cobra.Command{
		Use:           "drover",
		Short:         "A Linux Virtual Server cluster in one program",
		Version:       version.String(),
		SilenceUsage:  true,
		SilenceErrors: true,
	}

	root.SetVersionTemplate("drover {{.Version}}\n")
	root.SetIn(env.Stdin)
	root.SetOut(env.Stdout)
	root.SetErr(env.Stderr)

	addCommands(root, env)
	help.Install(root)
	completion.Install(root)

	return root
}

// runLine implements datapathcmd.Runner.
func runLine(env *ui.Env, words []string) error {
	if words == nil {
		return nil
	}
	root := newRootCommand(env)
	root.SetArgs(words)
	return root.Execute()
}
