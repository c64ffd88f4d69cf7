package statuscmd

import (
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/failovercmd"
	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/cli/view"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/datapath/active"
)

// newStatusCommand returns `drover status`, which shows the director's problems and the real servers in use.
func newStatusCommand(env *ui.Env) *cobra.Command {
	var asJSON, wide, check, nagios bool
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show what is wrong, and which real servers are in use",
		Long: `Show what is wrong with this machine's director and proxies, and which real
servers are in use.

--check exits with 1 on a warning or worse, or if it gets no answer in 9 s.
--nagios prints one line, and exits with 0 (OK), 1 (WARNING), 2 (CRITICAL), or
3 (UNKNOWN: no answer, or wrong usage). A notice counts as OK.`,
		Args: usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if nagios && (asJSON || check) {
				return usage.Errorf("--nagios: expected neither --json nor --check")
			}

			ctx := cmd.Context()
			if check || nagios {
				var cancel context.CancelFunc
				ctx, cancel = context.WithTimeout(ctx, checkTimeout)
				defer cancel()
			}

			m := fetchMachineStatus(ctx)
			if nagios {
				return m.nagios(env.Stdout)
			}

			if err := m.show(env, ui.NewScreen(env, cmd, wide), asJSON); err != nil || !check {
				return err
			}

			return m.check()
		},
	}

	cmd.Flags().BoolVar(&wide, "wide", false, "never wrap a line (default in a pipe)")
	cmd.Flags().BoolVar(&check, "check", false, "exit with status 1 if there is a warning or worse")
	cmd.Flags().BoolVar(&nagios, "nagios", false, "print one line and exit as a Nagios plugin does")

	return ui.WithJSONFlag(cmd, &asJSON)
}

func (m machineStatus) show(env *ui.Env, out *ui.Screen, asJSON bool) error {
	switch {
	case len(m.proxies) > 0:
		return m.showWithProxies(env, out, asJSON)
	case m.err != nil:
		return m.err
	case asJSON:
		return ui.WriteJSON(env.Stdout, m.snapshot)
	}

	showStatus(out, m.snapshot)
	return out.Err
}

func showStatus(out *ui.Screen, s *status.Snapshot) {
	view.Verdict(out, s)
	out.Gap()

	name := "Director"
	if s.Router != "" {
		name += " " + s.Router
	}

	title := fmt.Sprintf("%s: %s, up %s, %s",
		name, s.Config, human.Duration(s.At.Sub(s.Started)), human.Count(s.ChecksRun, "check"))
	if here, err := os.Getwd(); err == nil && !out.Fits(0, title) {
		title = strings.Replace(title, ": "+here+"/", ": ", 1)
	}

	out.Line(ui.Cell{Text: title})
	if path := (active.Choice{Kind: active.Kind(s.DataPath.Kind), Why: s.DataPath.Why}); path.Kind == active.IPVS {
		out.Line(ui.Cell{Text: "Data path: " + path.String()})
	}

	if len(s.VRRP) > 0 {
		out.Gap()
		out.Table(failovercmd.RouterRows(s), 2)
	}

	if s.BGP != nil {
		const mostRoutes = 10
		out.Gap()
		failovercmd.ShowBGP(out, s.At, s.BGP, mostRoutes)
	}

	if len(s.BFD) > 0 {
		out.Gap()
		out.Table(failovercmd.NeighbourRows(s.At, s.BFD), 2)
	}

	showPeers(out, s)
	for i := range s.VirtualServers {
		view.Pool(out, s, &s.VirtualServers[i])
	}

	view.Registries(out, s.Discoveries)
	failovercmd.ShowZone(out, s)
	showMachines(out, s)
}
