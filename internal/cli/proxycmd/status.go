package proxycmd

import (
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/cli/view"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

func newStatusCommand(env *ui.Env) *cobra.Command {
	var asJSON, wide bool
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show what is wrong with the proxy, its listeners and its pools",
		Args:  usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			proxies, err := chosenProxies(cmd)
			if err != nil {
				return err
			}
			if asJSON && len(proxies) > 1 {
				return usage.Errorf(`several proxies run: expected --name %s, or use "drover status --json"`,
					proxyNames(proxies))
			}
			if len(proxies) == 1 && proxies[0].Err != nil {
				return proxies[0].Err
			}
			if asJSON {
				return ui.WriteJSON(env.Stdout, proxies[0].Snapshot)
			}

			out := ui.NewScreen(env, cmd, wide)
			view.Verdict(out, view.WithProxies(&status.Snapshot{At: time.Now()}, proxies))
			view.Proxies(out, proxies)

			return out.Err
		},
	}

	cmd.Flags().BoolVar(&wide, "wide", false, "never wrap a line (default in a pipe)")
	return withNameFlag(ui.WithJSONFlag(cmd, &asJSON))
}
