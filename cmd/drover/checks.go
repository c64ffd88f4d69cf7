package main

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// newChecksCommand returns `drover checks`, which shows each health check with its last result.
func newChecksCommand(env *environment) *cobra.Command {
	var asJSON, wide bool
	var why string
	cmd := &cobra.Command{
		Use:     "checks",
		Short:   "Show each health check with its last result",
		Example: "  drover checks --why 198.51.100.11",
		Args:    noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			s, err := snapshotWithPools(cmd.Context(), env)
			if err != nil {
				return err
			}
			if why != "" && filterByServer(s, why) == 0 {
				return fmt.Errorf("%s: %w", why, status.ErrNoServer)
			}
			if asJSON {
				return writeJSON(env.stdout, s.VirtualServers)
			}
			out := newScreen(env, cmd, wide)
			if showChecks(out, s); out.err != nil || why == "" {
				return out.err
			}
			return showServerEvents(cmd.Context(), out, s)
		},
	}
	cmd.Flags().StringVar(&why, "why", "", "only this real server (RIP or RIP:PORT), with its events")
	cmd.Flags().BoolVar(&wide, "wide", false, "one line for each check (default in a pipe)")
	return withJSONFlag(cmd, &asJSON)
}

// filterByServer removes all other real servers from a snapshot, and returns how many virtual servers have this one.
func filterByServer(s *status.Snapshot, server string) (found int) {
	var kept []status.VirtualStatus
	for _, v := range s.VirtualServers {
		var servers []status.ServerStatus
		for _, rs := range v.Servers {
			if server == rs.Name || server == rs.Address.String() || server == rs.Address.Addr().String() {
				servers = append(servers, rs)
			}
		}
		if len(servers) > 0 {
			v.Servers = servers
			kept = append(kept, v)
			found += len(servers)
		}
	}
	s.VirtualServers = kept
	return found
}

// showChecks prints the health checks under their virtual server. A wide screen has the virtual server as a column instead.
func showChecks(out *screen, s *status.Snapshot) {
	heading := header("VIRTUAL SERVER", "SERVER", "CHECK", "STATE", "#TOOK", "LAST", "")
	all := [][]cell{heading}
	for i := range s.VirtualServers {
		v, rows := &s.VirtualServers[i], [][]cell{heading[1:]}
		for j := range v.Servers {
			for k := range v.Servers[j].Checks {
				row := checkRow(s.At, v.Name, &v.Servers[j], &v.Servers[j].Checks[k])
				all, rows = append(all, row), append(rows, row[1:])
			}
		}
		if !out.wide && len(rows) > 1 {
			out.gap()
			out.line(cell{text: v.Name, style: bold})
			out.table(rows, 1)
		}
	}
	if out.wide {
		out.table(all, 1)
	} else if len(all) == 1 {
		out.line(cell{text: "No health check is configured."})
	}
}

func checkRow(now time.Time, virtual string, server *status.ServerStatus, c *status.CheckStatus) []cell {
	state := cell{text: "ok", style: green}
	took, last := fmt.Sprintf("%.1f ms", float64(c.Took.Microseconds())/1000), shortDuration(now.Sub(c.At))+" ago"
	if c.At.IsZero() {
		took, last = "", "not yet"
	} else if c.Took == 0 {
		took = "" // BFD_CHECK sends no probe
	}
	reason := cell{text: c.Reason, style: red}
	switch {
	case !c.Up && server.Standby:
		state, reason.style = cell{text: "stands by", style: faint}, faint
	case !c.Up:
		state = cell{text: "failed", style: red}
	case c.Failures > 0:
		state = cell{text: fmt.Sprintf("ok, %s", plural(c.Failures, "failure")), style: yellow}
	case !c.HasRun:
		state = cell{text: "taken as ok", style: yellow}
	}
	name := strings.TrimSpace(string(c.Kind) + " " + path.Base(c.What))
	if strings.HasPrefix(c.What, "/") && (c.Kind == "HTTP_GET" || c.Kind == "SSL_GET") {
		name = string(c.Kind) + " " + c.What
	} else if c.What == "" || c.Kind == "DIALOG_CHECK" && c.Keyword != "" {
		name = cmp.Or(c.Keyword, string(c.Kind))
	}
	return []cell{{text: virtual}, {text: server.Name}, {text: name}, state, {text: took, right: true}, {text: last}, reason}
}

// showServerEvents prints the last 20 events of the real servers in the snapshot.
func showServerEvents(ctx context.Context, out *screen, s *status.Snapshot) error {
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
	var of []status.Event
	for _, e := range events {
		if names[e.RealServer] {
			of = append(of, e)
		}
	}
	daemon := "director"
	if s.Started.IsZero() {
		daemon = "proxy"
	}
	if out.gap(); len(of) == 0 {
		out.line(cell{text: "Nothing has happened to it since the " + daemon + " began."})
		return out.err
	}
	out.line(cell{text: "Since the " + daemon + " began:"})
	for _, e := range of[max(0, len(of)-20):] {
		const clock = "15:04:05.000"
		message, reason := withReason(e.Message, e.Reason)
		out.put(cell{text: e.Time.Local().Format(clock), style: faint}, 0, 0)
		out.put(cell{text: message + reason, style: eventStyle(&e)}, len(clock)+2, len(clock)+2)
		out.endLine()
	}
	return out.err
}
