package failovercmd

import (
	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// withSnapshot is ui.WithResult for the director's status. --json prints only what part returns.
func withSnapshot(env *ui.Env, cmd *cobra.Command, part func(*status.Snapshot) any, draw func(*ui.Printer, *status.Snapshot) error) *cobra.Command {
	var s *status.Snapshot
	return ui.WithResult(env, cmd, func([]string) (_ any, err error) {
		if s, err = local.DirectorStatus(cmd.Context()); err != nil {
			return nil, err
		}
		return part(s), nil
	}, func(p *ui.Printer, _ any) error { return draw(p, s) })
}
