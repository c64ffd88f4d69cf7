// Package realservercmd implements `drover realserver`, which sets up a real server's VIPs and tunnels.
package realservercmd

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/agent/realserver"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
)

// Command returns `drover realserver`, which sets up this network namespace as a real server for direct
// routing or tunnels.
func Command(env *ui.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "realserver",
		Short: "Make this machine a real server: VIP, ARP, tunnels",
		Args:  usage.NoSubcommand,
		RunE:  func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}

	cmd.AddCommand(newUpCommand(env), newDownCommand(env), newStatusCommand(env), newBootCommand())
	return cmd
}

func joined[T fmt.Stringer](all []T) string {
	var texts []string
	for _, v := range all {
		texts = append(texts, v.String())
	}
	return strings.Join(texts, ", ")
}

func newDownCommand(env *ui.Env) *cobra.Command {
	return &cobra.Command{
		Use:   "down",
		Short: "Undo everything that \"drover realserver up\" did",
		Args:  usage.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			record, err := realserver.DefaultRecord()
			if err != nil {
				return err
			}
			defer realserver.ForgetFolder()

			if err := realserver.Down(realserver.Config{Record: record}); err != nil {
				return err
			}

			return ui.NewPrinter(env).Printf("This machine is no longer a real server.\n")
		},
	}
}
