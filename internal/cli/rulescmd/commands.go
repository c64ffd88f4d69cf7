// Package rulescmd implements the commands for the data path's rules and settings: acl, mark, timeouts and tune.
package rulescmd

import (
	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/ui"
)

// Commands returns the top-level commands of this package.
func Commands(env *ui.Env) []*cobra.Command {
	return []*cobra.Command{
		newACLCommand(env),
		newMarkCommand(env),
		newTimeoutsCommand(env),
		newTuneCommand(env),
	}
}
