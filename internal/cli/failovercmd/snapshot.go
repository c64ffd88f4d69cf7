package failovercmd

import (
	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// withSnapshot is ui.WithResult for the director's status. --json prints only what part returns.
func withSnapshot(
	env *ui.Env,
	cmd *cobra.Command,
	part func(*status.Snapshot) any,
	draw func(*ui.Printer, *status.Snapshot) error,
) *cobra.Command {
	var asJSON bool
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		s, err := local.DirectorStatus(cmd.Context())
		if err != nil {
			return err
		}

		if asJSON {
			return ui.WriteJSON(env.Stdout, part(s))
		}
		return draw(ui.NewPrinter(env), s)
	}

	return ui.WithJSONFlag(cmd, &asJSON)
}
