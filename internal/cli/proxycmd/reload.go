package proxycmd

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/director/api"
)

func newReloadCommand(env *ui.Env) *cobra.Command {
	cmd := forEachProxy(func(ctx context.Context, p local.Proxy) error { return reloadProxy(ctx, env, p) })
	cmd.Use = "reload"
	cmd.Short = "Tell the proxy to read its configuration again"

	cmd.Long = `Tell the proxy to read its configuration and its certificates again, and wait
until they are in force. Connections stay open. If the file has a mistake, or a
port can't be opened, nothing changes.

Exit status: 0 if the new configuration is in force, 1 if it was refused or no
proxy runs.`

	return cmd
}

// reloadProxy makes a proxy read its configuration again, and prints the result.
func reloadProxy(ctx context.Context, env *ui.Env, p local.Proxy) error {
	if p.Err != nil {
		return p.Err
	}

	if p.Snapshot.Config == "" {
		_, err := fmt.Fprintf(env.Stdout, "Proxy %s has no file to read.\n", p.Name)
		return err
	}

	s, err := p.Reload(ctx)
	if err != nil {
		return fmt.Errorf("proxy %s keeps its old configuration: %w", p.Name, err)
	}

	printWarnings(env, s.Warnings)
	_, err = fmt.Fprintf(env.Stdout, "%s is in force in proxy %s: %s, %s\n",
		s.Config, s.Name, human.Count(s.Sites, "site"), human.Count(len(s.Pools), "pool"))
	return err
}

// ReloadAll reloads each proxy of this machine. It takes the error of the director's reload, and returns that error
// unchanged if there is no proxy.
func ReloadAll(ctx context.Context, env *ui.Env, err error) error {
	for _, p := range local.Proxies(ctx) {
		if errors.Is(err, api.ErrNotRunning) {
			err = nil
		}
		err = errors.Join(err, reloadProxy(ctx, env, p))
	}

	return err
}
