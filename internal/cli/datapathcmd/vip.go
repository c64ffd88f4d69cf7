package datapathcmd

import (
	"net/netip"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/operation"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/net/control"
)

// newVIPCommand returns `drover datapath vip`, which shows or sets whether this director balances a VIP. It serves
// setups in which two machines are both directors and real servers.
func newVIPCommand(env *ui.Env) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "vip [VIP active|standby]",
		Short: "Show or set whether this director balances a VIP",
		Long: `Show or set whether this director balances the packets for a VIP. Without
arguments, the VIPs of all services are shown.

On standby, packets for the VIP go to the host, which may be a real server for
it. So packets that the active director has forwarded are not balanced a second
time. A VIP is active unless you, or VRRP, set it to standby.`,
		Example: "  drover datapath vip 192.0.2.10 standby",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 0 && len(args) != 2 {
				return usage.Errorf("datapath vip: expected VIP and active or standby, or no argument")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 2 {
				return setVIP(cmd, env, args[0], args[1])
			}
			return showVIPs(cmd, env, asJSON)
		},
	}

	return operation.WithReasonFlag(ui.WithJSONFlag(cmd, &asJSON))
}

func setVIP(cmd *cobra.Command, env *ui.Env, vip, state string) error {
	addr, err := netip.ParseAddr(vip)
	if err != nil || addr.Zone() != "" {
		return usage.Errorf("datapath vip %s: expected an IPv4 or IPv6 address", vip)
	}

	if state != rules.VIPActive && state != rules.VIPStandby {
		return usage.Errorf("datapath vip %s %s: expected active or standby", vip, state)
	}

	return operation.Change(cmd, env, api.SetVIP, rules.VIPState{VIP: addr, State: state})
}

func showVIPs(cmd *cobra.Command, env *ui.Env, asJSON bool) error {
	states, err := operation.Call(cmd, env, api.ListVIPs, control.None{})
	if err != nil {
		return err
	}

	if asJSON {
		return ui.WriteJSON(env.Stdout, states)
	}

	out := ui.NewPrinter(env)
	rows := [][]ui.Cell{{{Text: "VIP", Style: ui.Bold}, {Text: "state", Style: ui.Bold}}}
	for _, s := range states {
		color := ui.Green
		if s.State == rules.VIPStandby {
			color = ui.Yellow
		}
		rows = append(rows, []ui.Cell{{Text: s.VIP.String()}, {Text: s.State, Style: color}})
	}

	return out.Table(rows)
}
