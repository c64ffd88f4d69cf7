package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os/signal"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/text/units"
)

// newLogsCommand returns `drover logs`, which shows the director's events, such as failed servers and reloads.
func newLogsCommand(env *environment) *cobra.Command {
	var follow, asJSON, earlier bool
	var since time.Duration
	cmd := &cobra.Command{
		Use:   "logs",
		Short: "Show the director's events, such as failed servers and reloads",
		Long: `Show the events since the director started: real servers that left or joined a
pool and why, lost quorums, sorry servers, overrides and reloads. The director
keeps the last 4,096 events, and the last 1,000 across a restart or a reboot.
The events of the machine's proxies are shown too.`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, stop := signal.NotifyContext(cmd.Context(), unix.SIGINT, unix.SIGTERM)
			defer stop()
			if proxies := runningProxies(ctx); len(proxies) > 0 && !earlier {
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

func runLogs(ctx context.Context, env *environment, since time.Duration, follow, asJSON, earlier bool) error {
	client, err := directorClient()
	if err != nil {
		return err
	}
	out := newPrinter(env)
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
			err = drawEvents(out, slices.DeleteFunc(events, func(e status.Event) bool {
				return filter.Repeats(&e) && e.Problem.Director == "" // show each cause once
			}))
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

func jsonLines(env *environment, events []status.Event) error {
	encoder := json.NewEncoder(env.stdout)
	for i := range events {
		if err := encoder.Encode(&events[i]); err != nil {
			return err
		}
	}
	return nil
}

func drawEvents(p *printer, events []status.Event) error {
	for _, e := range events {
		message, reason := withReason(e.Message, e.Reason)
		text := p.in(eventStyle(&e), message) + reason
		if _, err := fmt.Fprintf(p.w, "%s  %s\n", p.in(faint, e.Time.Local().Format("15:04:05.000")), text); err != nil {
			return err
		}
	}
	return nil
}

// withReason returns a message and its reason, ready to be joined. It drops the full stop that ends some of
// keepalived's messages.
func withReason(message, reason string) (string, string) {
	if reason == "" {
		return message, ""
	}
	return strings.TrimSuffix(message, "."), ": " + reason
}

func eventStyle(e *status.Event) style {
	if e.Standby {
		return plain
	}
	switch e.State {
	case "DOWN":
		return red
	case "UP", "DONE", "RELEASED":
		return green
	case "FAILED", "REFUSED", "HOLDING":
		return yellow
	}
	return plain
}
