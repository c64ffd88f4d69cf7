package statuscmd

import (
	"context"
	"encoding/json"
	"fmt"
	"os/signal"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/cli/daemonlog"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/text/units"
)

// newLogsCommand returns `drover logs`, which shows the director's events, such as failed servers and reloads.
func newLogsCommand(env *ui.Env) *cobra.Command {
	var follow, asJSON, earlier bool
	var since time.Duration
	cmd := &cobra.Command{
		Use:   "logs",
		Short: "Show the director's events, such as failed servers and reloads",
		Long: `Show the events since the director started: real servers that left or joined a
pool and why, lost quorums, sorry servers, overrides and reloads. The director
keeps the last 4,096 events, and the last 1,000 across a restart or a reboot.
The events of the machine's proxies are shown too.`,
		Args: usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, stop := signal.NotifyContext(cmd.Context(), unix.SIGINT, unix.SIGTERM)
			defer stop()

			if proxies := local.Proxies(ctx); len(proxies) > 0 && !earlier {
				return logsWithProxies(ctx, env, proxies, since, follow, asJSON)
			}

			return runLogs(ctx, env, since, follow, asJSON, earlier)
		},
	}

	cmd.Flags().BoolVarP(&follow, "follow", "f", false, "keep running, and show new events")
	cmd.Flags().Var(units.Duration(&since, 0), "since", "only events of the last period, such as 5m")
	cmd.Flags().BoolVar(&earlier, "earlier", false, "also show events from before the director started")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print each event as a line of JSON")

	return cmd
}

func runLogs(ctx context.Context, env *ui.Env, since time.Duration, follow, asJSON, earlier bool) error {
	client, err := local.Director()
	if err != nil {
		return err
	}

	out := ui.NewPrinter(env)
	var seq uint64
	var filter status.RepeatFilter
	for first := true; first || follow; first = false {
		events, err := client.Events(ctx, seq, !first)
		if ctx.Err() != nil {
			return nil
		}
		if err != nil {
			return err
		}
		if len(events) > 0 {
			seq = events[len(events)-1].Seq
		}

		if first && earlier {
			old, err := client.EarlierEvents(ctx)
			if err != nil {
				return err
			}
			events = append(old, events...)
		}

		if first && since > 0 {
			events = eventsAfter(events, time.Now().Add(-since))
		}

		if asJSON {
			err = jsonLines(env, events)
		} else {
			err = drawEvents(out, withoutRepeats(&filter, events))
		}

		if err != nil {
			return err
		}
	}

	return nil
}

func eventsAfter(events []status.Event, t time.Time) []status.Event {
	for i := range events {
		if events[i].Time.After(t) {
			return events[i:]
		}
	}
	return nil
}

func jsonLines(env *ui.Env, events []status.Event) error {
	encoder := json.NewEncoder(env.Stdout)
	for i := range events {
		if err := encoder.Encode(&events[i]); err != nil {
			return err
		}
	}

	return nil
}

func drawEvents(p *ui.Printer, events []status.Event) error {
	for _, e := range events {
		message, reason := daemonlog.WithReason(e.Message, e.Reason)
		text := p.Styled(eventStyle(&e), message) + reason
		stamp := p.Styled(ui.Faint, e.Time.Local().Format("15:04:05.000"))
		if _, err := fmt.Fprintf(p.Out, "%s  %s\n", stamp, text); err != nil {
			return err
		}
	}

	return nil
}

func eventStyle(e *status.Event) ui.Style {
	if e.Standby {
		return ui.Plain
	}

	switch e.State {
	case "DOWN":
		return ui.Red
	case "UP", "DONE", "RELEASED":
		return ui.Green
	case "FAILED", "REFUSED", "HOLDING":
		return ui.Yellow
	}

	return ui.Plain
}

// withoutRepeats removes the events that repeat a cause, but keeps the events about other directors.
func withoutRepeats(filter *status.RepeatFilter, events []status.Event) []status.Event {
	return slices.DeleteFunc(events, func(e status.Event) bool {
		return filter.Repeats(&e) && e.Problem.Director == ""
	})
}
