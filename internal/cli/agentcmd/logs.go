package agentcmd

import (
	"context"
	"encoding/json"
	"fmt"
	"os/signal"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/cli/daemonlog"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/text/walltime"
)

// newLogsCommand returns `drover agent logs`, which shows the agent's events.
func newLogsCommand(env *ui.Env) *cobra.Command {
	var follow, asJSON bool
	cmd := &cobra.Command{
		Use:   "logs",
		Short: "Show the agent's events, such as repaired settings and backups",
		Args:  usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, stop := signal.NotifyContext(cmd.Context(), unix.SIGINT, unix.SIGTERM)
			defer stop()
			return printLogs(ctx, env, follow, asJSON)
		},
	}

	cmd.Flags().BoolVarP(&follow, "follow", "f", false, "keep running, and show new events")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print each event as a line of JSON")
	return cmd
}

func printLogs(ctx context.Context, env *ui.Env, follow, asJSON bool) error {
	client, err := local.Agent()
	if err != nil {
		return err
	}

	p := ui.NewPrinter(env)
	var seq uint64
	for first := true; first || follow; first = false {
		var events []daemon.Event
		err := client.Do(ctx, "GET", fmt.Sprintf("/v1/events?after=%d&wait=%t", seq, !first), nil, &events)

		if ctx.Err() != nil {
			return nil
		}
		if err != nil {
			return err
		}

		for _, e := range events {
			seq = e.Seq

			if asJSON {
				err = json.NewEncoder(env.Stdout).Encode(e)
			} else {
				err = p.Printf("%s  %s: %s\n", p.Styled(ui.Faint, walltime.Format(e.Time)), e.Part,
					p.Styled(daemonlog.LevelStyle(e.Level), e.Text()))
			}

			if err != nil {
				return err
			}
		}
	}

	return nil
}
