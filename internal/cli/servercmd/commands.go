// Package servercmd implements the commands that take a real server out and bring it back: server, drain and slowstart.
package servercmd

import (
	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/ui"
)

// Commands returns the top-level commands of this package.
func Commands(env *ui.Env) []*cobra.Command {
	return []*cobra.Command{
		newDrainCommand(env),
		newServerCommand(env),
		newSlowstartCommand(env),
	}
}
