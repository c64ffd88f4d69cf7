// Package failovercmd implements the commands for the ways in which one director takes over from another: vrrp,
// failover, bgp, bfd, dns and sync.
package failovercmd

import (
	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/ui"
)

// Commands returns the top-level commands of this package.
func Commands(env *ui.Env) []*cobra.Command {
	return []*cobra.Command{
		newBFDCommand(env),
		newBGPCommand(env),
		newDNSCommand(env),
		newFailoverCommand(env),
		newSyncCommand(env),
		newVRRPCommand(env),
	}
}
