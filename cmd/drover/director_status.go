package main

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/director"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/director/verdict"
)

// directorClient returns a client of the director in this network namespace.
func directorClient() (*api.Client, error) {
	socket, err := director.RunFile(".sock")
	if err != nil {
		return nil, err
	}
	return api.NewClient(socket), nil
}

// directorSnapshot fetches the status of the running director.
func directorSnapshot(ctx context.Context) (*status.Snapshot, error) {
	client, err := directorClient()
	if err != nil {
		return nil, err
	}
	return client.Status(ctx)
}

// newStatusCommand returns `drover status`, which shows the director's problems and the real servers in use.
func newStatusCommand(env *environment) *cobra.Command {
	var asJSON, wide, check, nagios bool
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show what is wrong, and which real servers are in use",
		Long: `Show what is wrong with this machine's director and proxies, and which real
servers are in use.

--check exits with 1 on a warning or worse, or if it gets no answer in 9 s.
--nagios prints one line, and exits with 0 (OK), 1 (WARNING), 2 (CRITICAL), or
3 (UNKNOWN: no answer, or wrong usage). A notice counts as OK.`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if nagios && (asJSON || check) {
				return usageError("--nagios: expected neither --json nor --check")
			}
			ctx := cmd.Context()
			if check || nagios {
				var cancel context.CancelFunc
				ctx, cancel = context.WithTimeout(ctx, checkTimeout)
				defer cancel()
			}
			m := askMachine(ctx)
			if nagios {
				return m.nagios(env.stdout)
			}
			if err := m.show(env, newScreen(env, cmd, wide), asJSON); err != nil || !check {
				return err
			}
			return m.check()
		},
	}
	cmd.Flags().BoolVar(&wide, "wide", false, "never wrap a line (default in a pipe)")
	cmd.Flags().BoolVar(&check, "check", false, "exit with status 1 if there is a warning or worse")
	cmd.Flags().BoolVar(&nagios, "nagios", false, "print one line and exit as a Nagios plugin does")
	return withJSONFlag(cmd, &asJSON)
}

func (m machineStatus) show(env *environment, out *screen, asJSON bool) error {
	switch {
	case len(m.proxies) > 0:
		return statusWithProxies(env, out, asJSON, m.snapshot, m.err, m.proxies)
	case m.err != nil:
		return m.err
	case asJSON:
		return writeJSON(env.stdout, m.snapshot)
	}
	showStatus(out, m.snapshot)
	return out.err
}

func showStatus(out *screen, s *status.Snapshot) {
	showVerdict(out, s)
	out.gap()
	name := "Director"
	if s.Router != "" {
		name += " " + s.Router
	}
	title := fmt.Sprintf("%s: %s, up %s, %s", name, s.Config, shortDuration(s.At.Sub(s.Started)), plural(s.ChecksRun, "check"))
	if here, err := os.Getwd(); err == nil && !out.fits(0, title) {
		title = strings.Replace(title, ": "+here+"/", ": ", 1)
	}
	out.line(cell{text: title})
	if path := (active.Choice{Kind: active.Kind(s.DataPath.Kind), Why: s.DataPath.Why}); path.Kind == active.IPVS {
		out.line(cell{text: "Data path: " + path.String()})
	}
	if len(s.VRRP) > 0 {
		out.gap()
		out.table(routerRows(s), 2)
	}
	if s.BGP != nil {
		const mostRoutes = 10
		out.gap()
		showBGP(out, s.At, s.BGP, mostRoutes)
	}
	if len(s.BFD) > 0 {
		out.gap()
		out.table(neighbourRows(s.At, s.BFD), 2)
	}
	showPeers(out, s)
	for i := range s.VirtualServers {
		showPool(out, s, &s.VirtualServers[i])
	}
	showRegistries(out, s.Discoveries)
	showZone(out, s)
	showMachines(out, s)
}

var verdictStyles = map[status.Level]style{status.Critical: red, status.Warning: yellow}

func showVerdict(out *screen, s *status.Snapshot) {
	const mostShown = 10
	v := s.Verdict
	if v.Level == "" { // the director is of an earlier version
		v = verdict.Of(s)
	}
	if v.Level == status.OK || v.Level == status.Notice {
		out.line(cell{text: v.Sentence, style: green})
		if note := v.Clients.Note(false); note != "" {
			out.line(cell{text: note})
		}
	}
	effects := map[string][]string{}
	v.Problems = slices.DeleteFunc(slices.Clone(v.Problems), func(p status.Problem) bool {
		effects[p.Cause] = append(effects[p.Cause], p.What)
		return p.Cause != ""
	})
	if more := len(v.Problems) - mostShown; more > 0 && !out.wide {
		v.Problems, v.More = v.Problems[:mostShown], v.More+more
	}
	for _, p := range v.Problems {
		out.line(cell{text: verdict.Sentence(s.At, &p), style: verdictStyles[p.Level]})
		showEffects(out, effects[p.What])
	}
	if v.More > 0 {
		out.line(cell{text: fmt.Sprintf("And %d more; --wide shows up to 100.", v.More)})
	}
}

// showEffects prints what follows from a problem, below it.
func showEffects(out *screen, list []string) {
	const mostShown = 4
	list = slices.Compact(list)
	if more := len(list) - mostShown; more > 1 && !out.wide {
		list = append(list[:mostShown], fmt.Sprintf("and %d more", more))
	}
	if len(list) > 0 {
		out.put(cell{text: "Effects: " + strings.Join(list, "; ") + ".", style: faint}, 2, 4)
		out.endLine()
	}
}

// leftOut returns a line for each configured item that could not be applied, up to 20.
func leftOut(s *status.Snapshot) []string {
	const shown = 20
	var list []string
	for i, l := range s.LeftOut {
		if i == shown {
			return append(list, fmt.Sprintf("Left out: %d more; drover status --json shows all", len(s.LeftOut)-shown))
		}
		list = append(list, "Left out: "+l.String())
	}
	return list
}

func since(now, t time.Time) string {
	if t.IsZero() {
		return "start"
	}
	return shortDuration(now.Sub(t)) + " ago"
}

// shortDuration formats d in its largest unit: "850ms", "12s", "3m", "5h" or "2d".
func shortDuration(d time.Duration) string {
	switch {
	case d < time.Second:
		return fmt.Sprintf("%dms", max(d, 0).Milliseconds())
	case d < time.Minute:
		return fmt.Sprintf("%ds", int(d.Seconds()))
	case d < time.Hour:
		return fmt.Sprintf("%dm", int(d.Minutes()))
	case d < 48*time.Hour:
		return fmt.Sprintf("%dh", int(d.Hours()))
	}
	return fmt.Sprintf("%dd", int(d.Hours()/24))
}
