// Package datapathcmd implements the commands that load the data path, and keep it over a reboot: datapath, save and
// restore.
package datapathcmd

import (
	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/ui"
)

// Commands returns the top-level commands of this package. `drover restore` runs saved lines with runLine.
func Commands(env *ui.Env, runLine Runner) []*cobra.Command {
	return []*cobra.Command{
		newDatapathCommand(env),
		newRestoreCommand(env, runLine),
		newSaveCommand(env),
	}
}
