// Package directorcmd implements `drover director`, which runs the daemon, and the commands reload, api and genhash.
package directorcmd

import (
	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/ui"
)

// Commands returns the top-level commands of this package.
func Commands(env *ui.Env) []*cobra.Command {
	return []*cobra.Command{
		newAPICommand(env),
		DaemonCommand(env),
		newGenhashCommand(env),
		newReloadCommand(env),
	}
}
