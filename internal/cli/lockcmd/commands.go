// Package lockcmd implements `drover lock`, which runs a program under a lock of the cluster, and `drover locks`.
package lockcmd

import (
	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/ui"
)

// Commands returns the top-level commands of this package.
func Commands(env *ui.Env) []*cobra.Command {
	return []*cobra.Command{
		newLockCommand(env),
		newLocksCommand(env),
	}
}
