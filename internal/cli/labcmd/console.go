package labcmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/consolecmd"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/lab"
)

// consolecmd.Command returns `drover lab console`, which prints the address, setup token and fingerprint of a lab's
// consoles.
func newConsoleCommand(env *ui.Env) *cobra.Command {
	var name string
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "console",
		Short: "Print address, set-up token and fingerprint of a lab's consoles",
		Args:  usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			l, err := lab.Open(name)
			switch {
			case err != nil:
				return labError(err)
			case !l.Config.Console:
				return fmt.Errorf("lab %q has no console: build one with drover lab up --console", name)
			case asJSON:
				return ui.WriteJSON(env.Stdout, l.Consoles(cmd.Context()))
			}

			return printConsoles(cmd.Context(), env, l, "")
		},
	}

	nameFlag(cmd, &name)
	return ui.WithJSONFlag(cmd, &asJSON)
}

// printConsoles prints the address, token and fingerprint of each console of a lab. gap is printed before the first.
func printConsoles(ctx context.Context, env *ui.Env, l *lab.Lab, gap string) error {
	for _, c := range l.Consoles(ctx) {
		fmt.Fprintf(env.Stdout, "%sConsole       %s (%s)\n", gap, c.URL, c.Node)
		gap = "\n"

		if c.Error != "" {
			fmt.Fprintf(env.Stdout, "Problem       %s\n", c.Error)
		} else if err := consolecmd.PrintSetup(env.Stdout, c.Token, c.Fingerprint); err != nil {
			return err
		}
	}

	return nil
}

// newRelayCommand returns the hidden command that lets a browser on the host reach a lab's console or site.
func newRelayCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "relay NAMESPACE [ADDRESS]",
		Hidden: true,
		Args:   cobra.RangeArgs(1, 2),
		RunE:   func(_ *cobra.Command, args []string) error { return lab.Relay(args[0], append(args, "")[1]) },
	}
}

// newVisitCommand returns the hidden command that generates traffic on the client of `lab up --console`.
func newVisitCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "visit NAME",
		Hidden: true,
		Args:   usage.ExactArgs("NAME", 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			l, err := lab.Open(args[0])
			if err != nil {
				return labError(err)
			}
			l.Visit(cmd.Context())
			return nil
		},
	}
}
