package rulescmd

import (
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/operation"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/net/control"
)

func newACLList(env *ui.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "list",
		Short: "Show the rules, how many packets matched each, and the limit",
		Args:  usage.NoArgs,
	}

	return ui.WithResult(env, cmd, func([]string) (rules.AccessList, error) {
		list, err := operation.Call(cmd, env, api.ListAccess, control.None{})
		for i, r := range list.Rules {
			list.Rules[i].Expires = r.Expires.Local() // the director may have another time zone
		}
		return list, err
	}, func(p *ui.Printer, list rules.AccessList) error { return printAccess(p, list, time.Now()) })
}

func printAccess(out *ui.Printer, list rules.AccessList, now time.Time) error {
	rows := [][]ui.Cell{ui.Header("#", "action", "source", "service", "interface", "#packets", "expires in", "reason")}
	for _, r := range list.Rules {
		color := ui.Green
		expires := "never"

		if r.Action == "deny" {
			color = ui.Red
		}
		if !r.Expires.IsZero() {
			expires = r.Expires.Sub(now).Round(time.Second).String()
		}

		rows = append(rows, []ui.Cell{
			{Text: strconv.Itoa(r.Number), Right: true},
			{Text: r.Action, Style: color},
			{Text: r.Source},
			{Text: orAny(r.Service)},
			{Text: orAny(r.Interface)},
			{Text: human.Number(r.Packets), Right: true},
			{Text: expires},
			{Text: ui.WithoutControls(r.Reason)},
		})
	}

	if err := out.Table(rows); err != nil || list.Limit == nil {
		return err
	}

	return out.Printf("\n  Each source may open %s connections per second, %s at once.\n",
		human.Number(uint64(list.Limit.Rate)), human.Number(uint64(list.Limit.Burst)))
}

// newACLLimit returns `drover acl limit`, which limits how many connections each source may open per second.
func newACLLimit(env *ui.Env) *cobra.Command {
	rate := ""
	burst := uint32(0)
	cmd := &cobra.Command{
		Use:   "limit --rate N/s [--burst B]",
		Short: "Limit how many connections each source may open per second",
		Long: `Limit how many new connections each source may open per second. A source is an
IPv4 address or an IPv6 network of 64 bits. The data path remembers the 65,536
sources that it saw last. Connections over the limit are dropped, and counted as
"limit" in "drover datapath status". "--rate off" removes the limit.`,
		Example: "  drover acl limit --rate 50/s --burst 200",
		Args:    usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			limit, err := rules.ParseLimit(rate, burst)
			if err != nil {
				return operation.WithExitStatus(err)
			}
			return operation.ChangeOrLoad(cmd, env, api.SetLimit, limit)
		},
	}

	cmd.Flags().StringVar(&rate, "rate", "", "N/s, or off")
	cmd.Flags().Uint32Var(&burst, "burst", 0, "connections allowed at once (default: those of one second)")
	return operation.WithReasonFlag(cmd)
}
