// Package configcmd implements `drover config` and `drover plan`, which check, show and apply a keepalived.conf.
package configcmd

import (
	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/ui"
)

// Commands returns the top-level commands of this package.
func Commands(env *ui.Env) []*cobra.Command {
	return []*cobra.Command{
		newConfigCommand(env),
		newPlanCommand(env),
	}
}
