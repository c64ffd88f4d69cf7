// Package statuscmd implements the commands that show how a site is doing: status, ready, checks, machines, logs and
// changes.
package statuscmd

import (
	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/ui"
)

// Commands returns the top-level commands of this package.
func Commands(env *ui.Env) []*cobra.Command {
	return []*cobra.Command{
		newChangesCommand(env),
		newChecksCommand(env),
		newLogsCommand(env),
		newMachinesCommand(env),
		newReadyCommand(env),
		newStatusCommand(env),
	}
}
