package main

import (
	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/console"
)

func newConsoleShare(env *environment) *cobra.Command {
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
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			list, err := console.NewShell(state).Share(cmd.Context(), request)
			if err != nil {
				return consoleError(err)
			}
			if asJSON {
				return writeJSON(env.stdout, list)
			}
			rows := [][]cell{header("KIND", "NAME", "ROLE", "FROM")}
			for _, a := range list {
				if a.Was != "" {
					a.From += ", renamed from " + a.Was
				}
				rows = append(rows, []cell{{text: a.Kind}, {text: a.Name}, {text: a.Role.String()}, {text: a.From}})
			}
			last := "these work on every console that shares its accounts"
			if request.DryRun {
				last = "nothing was changed: these would work on every console that shares"
			}
			p := newPrinter(env)
			if err := p.table(rows); err != nil {
				return err
			}
			return p.printf("%s\n", last)
		},
	}
	consoleStateFlag(cmd, &state)
	cmd.Flags().BoolVar(&request.DryRun, "dry-run", false, "list the result, and change nothing")
	return withJSONFlag(cmd, &asJSON)
}

func newConsoleUnshare(env *environment) *cobra.Command {
	var state string
	cmd := &cobra.Command{
		Use:   "unshare",
		Short: "Let this console keep its own users and tokens",
		Long: `Stop sharing users and tokens. This console keeps its copy, and can change it
without a quorum. The other consoles don't learn of such changes: repeat a
removal there, or "drover console share" brings the user or token back.`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := console.NewShell(state).Unshare(cmd.Context()); err != nil {
				return consoleError(err)
			}
			return newPrinter(env).printf("this console keeps its own users and tokens\n")
		},
	}
	consoleStateFlag(cmd, &state)
	return cmd
}
