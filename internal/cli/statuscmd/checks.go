package statuscmd

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/daemonlog"
	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// newChecksCommand returns `drover checks`, which shows each health check with its last result.
func newChecksCommand(env *ui.Env) *cobra.Command {
	var asJSON, wide bool
	var why string
	cmd := &cobra.Command{
		Use:     "checks",
		Short:   "Show each health check with its last result",
		Example: "  drover checks --why 198.51.100.11",
		Args:    usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			s, err := snapshotWithPools(cmd.Context(), env)
			if err != nil {
				return err
			}
			if why != "" && filterByServer(s, why) == 0 {
				return fmt.Errorf("%s: %w", why, status.ErrNoServer)
			}
			if asJSON {
				return ui.WriteJSON(env.Stdout, s.VirtualServers)
			}

			out := ui.NewScreen(env, cmd, wide)
			showChecks(out, s)

			if out.Err != nil || why == "" {
				return out.Err
			}

			return showServerEvents(cmd.Context(), out, s)
		},
	}

	cmd.Flags().StringVar(&why, "why", "", "only this real server (RIP or RIP:PORT), with its events")
	cmd.Flags().BoolVar(&wide, "wide", false, "one line for each check (default in a pipe)")
	return ui.WithJSONFlag(cmd, &asJSON)
}

// filterByServer removes all other real servers from a snapshot, and returns how many virtual servers have this one.
func filterByServer(s *status.Snapshot, server string) (found int) {
	var matching []status.VirtualStatus
	for _, v := range s.VirtualServers {
		var servers []status.ServerStatus
		for _, rs := range v.Servers {
			if server == rs.Name || server == rs.Address.String() || server == rs.Address.Addr().String() {
				servers = append(servers, rs)
			}
		}

		if len(servers) > 0 {
			v.Servers = servers
			matching = append(matching, v)
			found += len(servers)
		}
	}

	s.VirtualServers = matching
	return found
}

// showChecks prints the health checks under their virtual server. A wide screen has the virtual
// server as a column instead.
func showChecks(out *ui.Screen, s *status.Snapshot) {
	heading := ui.Header("VIRTUAL SERVER", "SERVER", "CHECK", "STATE", "#TOOK", "LAST", "")
	all := [][]ui.Cell{heading}
	for i := range s.VirtualServers {
		v := &s.VirtualServers[i]
		rows := [][]ui.Cell{heading[1:]}
		for j := range v.Servers {
			for k := range v.Servers[j].Checks {
				row := checkRow(s.At, v.Name, &v.Servers[j], &v.Servers[j].Checks[k])
				all = append(all, row)
				rows = append(rows, row[1:])
			}
		}

		if !out.Wide && len(rows) > 1 {
			out.Gap()
			out.Line(ui.Cell{Text: v.Name, Style: ui.Bold})
			out.Table(rows, 1)
		}
	}

	if out.Wide {
		out.Table(all, 1)
	} else if len(all) == 1 {
		out.Line(ui.Cell{Text: "No health check is configured."})
	}
}

func checkRow(now time.Time, virtual string, server *status.ServerStatus, c *status.CheckStatus) []ui.Cell {
	state := ui.Cell{Text: "ok", Style: ui.Green}
	took := fmt.Sprintf("%.1f ms", float64(c.Took.Microseconds())/1000)
	last := human.Duration(now.Sub(c.At)) + " ago"
	if c.At.IsZero() {
		took, last = "", "not yet"
	} else if c.Took == 0 {
		took = "" // BFD_CHECK sends no probe
	}

	reason := ui.Cell{Text: c.Reason, Style: ui.Red}
	switch {
	case !c.Up && server.Standby:
		state = ui.Cell{Text: "stands by", Style: ui.Faint}
		reason.Style = ui.Faint
	case !c.Up:
		state = ui.Cell{Text: "failed", Style: ui.Red}
	case c.Failures > 0:
		state = ui.Cell{Text: fmt.Sprintf("ok, %s", human.Count(c.Failures, "failure")), Style: ui.Yellow}
	case !c.HasRun:
		state = ui.Cell{Text: "taken as ok", Style: ui.Yellow}
	}

	name := strings.TrimSpace(string(c.Kind) + " " + path.Base(c.What))
	if strings.HasPrefix(c.What, "/") && (c.Kind == "HTTP_GET" || c.Kind == "SSL_GET") {
		name = string(c.Kind) + " " + c.What
	} else if c.What == "" || c.Kind == "DIALOG_CHECK" && c.Keyword != "" {
		name = cmp.Or(c.Keyword, string(c.Kind))
	}

	return []ui.Cell{
		{Text: virtual},
		{Text: server.Name},
		{Text: name},
		state,
		{Text: took, Right: true},
		{Text: last},
		reason,
	}
}

// showServerEvents prints the last 20 events of the real servers in the snapshot.
func showServerEvents(ctx context.Context, out *ui.Screen, s *status.Snapshot) error {
	events, err := allEvents(ctx)
	if err != nil {
		return err
	}

	names := map[string]bool{}
	for i := range s.VirtualServers {
		for j := range s.VirtualServers[i].Servers {
			names[s.VirtualServers[i].Servers[j].Name] = true
		}
	}

	var matching []status.Event
	for _, e := range events {
		if names[e.RealServer] {
			matching = append(matching, e)
		}
	}

	daemon := "director"
	if s.Started.IsZero() {
		daemon = "proxy"
	}

	out.Gap()
	if len(matching) == 0 {
		out.Line(ui.Cell{Text: "Nothing has happened to it since the " + daemon + " began."})
		return out.Err
	}

	out.Line(ui.Cell{Text: "Since the " + daemon + " began:"})

	for _, e := range matching[max(0, len(matching)-20):] {
		const clock = "15:04:05.000"
		message, reason := daemonlog.WithReason(e.Message, e.Reason)
		out.Put(ui.Cell{Text: e.Time.Local().Format(clock), Style: ui.Faint}, 0, 0)
		out.Put(ui.Cell{Text: message + reason, Style: eventStyle(&e)}, len(clock)+2, len(clock)+2)
		out.EndLine()
	}

	return out.Err
}
