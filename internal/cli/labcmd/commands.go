// Package labcmd implements `drover lab` and `drover demo`, which build clusters in network namespaces.
package labcmd

import (
	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/ui"
)

// Commands returns the top-level commands of this package.
func Commands(env *ui.Env) []*cobra.Command {
	return []*cobra.Command{
		newDemoCommand(env),
		newLabCommand(env),
	}
}
