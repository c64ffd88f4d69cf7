package servercmd

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// newForgetCommand returns `drover server forget`, which removes a found server.
func newForgetCommand(env *ui.Env) *cobra.Command {
	return &cobra.Command{
		Use:   "forget SERVER",
		Short: "Remove a server that a discover block has found",
		Long: `Remove a server that a discover block has found. SERVER is its address, or its
name. Its open connections end, so drain it first.

A server that an agent offers is removed on all directors. If the machine's
drover.conf still has the offer, the server returns when its agent starts again.
"drover cluster remove" removes a machine for good.

A server that a registry has dropped, and that the guard holds, is removed from
this machine's director and proxies. SERVER may then be the name of the discover
block or the proxy's pool, for all that it holds.`,
		Example: "  drover server forget web3",
		Args:    usage.ExactArgs("SERVER", 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			show := func(lists []status.Discovery, err error) error {
				for _, d := range lists {
					for _, s := range d.Servers {
						fmt.Fprintf(env.Stdout, "%s: removed from discover %s\n", s.Title(), d.Name)
					}
				}
				return err
			}

			client, err := local.Director()
			if err == nil {
				err = show(client.Forget(cmd.Context(), args[0]))
			}

			return alsoInProxies(cmd.Context(), err, func(p local.Proxy) error {
				return show(p.Forget(cmd.Context(), args[0]))
			})
		},
	}
}
