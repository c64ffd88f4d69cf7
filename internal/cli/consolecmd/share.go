package consolecmd

import (
	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/console"
)

func newShareCommand(env *ui.Env) *cobra.Command {
	var state string
	var request console.ShareRequest
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "share",
		Short: "Share users and tokens with the cluster's other consoles",
		Long: `Merge this console's users and tokens into those of the cluster, and list them.
Each of them then works on every console that shares. Run it once on each
director whose console has users; a console without users follows by itself.

If the cluster has another user or token of the same name, both stay, and this
console's becomes NAME@DIRECTOR, with its own password and role.`,
		Args: usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			list, err := console.NewShell(state).Share(cmd.Context(), request)
			if err != nil {
				return consoleError(err)
			}

			if asJSON {
				return ui.WriteJSON(env.Stdout, list)
			}

			rows := [][]ui.Cell{ui.Header("KIND", "NAME", "ROLE", "FROM")}
			for _, a := range list {
				if a.Was != "" {
					a.From += ", renamed from " + a.Was
				}
				rows = append(rows, []ui.Cell{{Text: a.Kind}, {Text: a.Name}, {Text: a.Role.String()}, {Text: a.From}})
			}

			last := "these work on every console that shares its accounts"
			if request.DryRun {
				last = "nothing was changed: these would work on every console that shares"
			}

			p := ui.NewPrinter(env)
			if err := p.Table(rows); err != nil {
				return err
			}

			return p.Printf("%s\n", last)
		},
	}

	consoleStateFlag(cmd, &state)
	cmd.Flags().BoolVar(&request.DryRun, "dry-run", false, "list the result, and change nothing")
	return ui.WithJSONFlag(cmd, &asJSON)
}

func newUnshareCommand(env *ui.Env) *cobra.Command {
	var state string
	cmd := &cobra.Command{
		Use:   "unshare",
		Short: "Let this console keep its own users and tokens",
		Long: `Stop sharing users and tokens. This console keeps its copy, and can change it
without a quorum. The other consoles don't learn of such changes: repeat a
removal there, or "drover console share" brings the user or token back.`,
		Args: usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := console.NewShell(state).Unshare(cmd.Context()); err != nil {
				return consoleError(err)
			}
			return ui.NewPrinter(env).Printf("this console keeps its own users and tokens\n")
		},
	}

	consoleStateFlag(cmd, &state)
	return cmd
}
