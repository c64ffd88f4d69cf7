package proxycmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
)

func newUpgradeCommand(env *ui.Env) *cobra.Command {
	cmd := forEachProxy(func(ctx context.Context, p local.Proxy) error {
		if p.Err != nil {
			return p.Err
		}

		next, err := p.Upgrade(ctx)
		if err != nil {
			return fmt.Errorf("proxy %s goes on with the old program: %w", p.Name, err)
		}

		_, err = fmt.Fprintf(env.Stdout, "Proxy %s runs %s as process %d; process %d finishes its requests.\n",
			p.Name, next.Version, next.PID, p.Snapshot.PID)
		return err
	})

	cmd.Use = "upgrade"
	cmd.Short = "Replace the running proxy with the installed program"

	cmd.Long = `Start the installed program with the proxy's own command line, and hand it the
listening sockets. No connection is refused. The old process finishes its
requests and WebSockets, for --drain-timeout at most. If the new program can't
start, or refuses the configuration, the old one goes on.

Exit status: 0 if the new process serves, 1 if the old one does or no proxy
runs.`

	return cmd
}
