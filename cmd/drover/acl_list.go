package main

import (
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

func newACLList(env *environment) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "list",
		Short: "Show the rules, how many packets matched each, and the limit",
		Args:  noArgs,
	}
	return withResult(env, cmd, func([]string) (rules.AccessList, error) {
		list, err := call(cmd, env, api.ListAccess, control.None{})
		for i, r := range list.Rules {
			list.Rules[i].Expires = r.Expires.Local() // the director may have another time zone
		}
		return list, err
	}, func(p *printer, list rules.AccessList) error { return printAccess(p, list, time.Now()) })
}

func printAccess(out *printer, list rules.AccessList, now time.Time) error {
	rows := [][]cell{header("#", "action", "source", "service", "interface", "#packets", "expires in", "reason")}
	for _, r := range list.Rules {
		color, expires := green, "never"
		if r.Action == "deny" {
			color = red
		}
		if !r.Expires.IsZero() {
			expires = r.Expires.Sub(now).Round(time.Second).String()
		}
		rows = append(rows, []cell{
			{text: strconv.Itoa(r.Number), right: true},
			{text: r.Action, style: color},
			{text: r.Source},
			{text: orAny(r.Service)},
			{text: orAny(r.Interface)},
			{text: countText(r.Packets), right: true},
			{text: expires},
			{text: withoutControls(r.Reason)},
		})
	}
	if err := out.table(rows); err != nil || list.Limit == nil {
		return err
	}
	return out.printf("\n  Each source may open %s connections per second, %s at once.\n",
		countText(uint64(list.Limit.Rate)), countText(uint64(list.Limit.Burst)))
}

// newACLLimit returns `drover acl limit`, which limits how many connections each source may open per second.
func newACLLimit(env *environment) *cobra.Command {
	rate, burst := "", uint32(0)
	cmd := &cobra.Command{
		Use:   "limit --rate N/s [--burst B]",
		Short: "Limit how many connections each source may open per second",
		Long: `Limit how many new connections each source may open per second. A source is an
IPv4 address or an IPv6 network of 64 bits. The data path remembers the 65,536
sources that it saw last. Connections over the limit are dropped, and counted as
"limit" in "drover datapath status". "--rate off" removes the limit.`,
		Example: "  drover acl limit --rate 50/s --burst 200",
		Args:    noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			limit, err := rules.ParseLimit(rate, burst)
			if err != nil {
				return withStatus(err)
			}
			return changeOrLoad(cmd, env, api.SetLimit, limit)
		},
	}
	cmd.Flags().StringVar(&rate, "rate", "", "N/s, or off")
	cmd.Flags().Uint32Var(&burst, "burst", 0, "connections allowed at once (default: those of one second)")
	return withReasonFlag(cmd)
}

var controlCharacters = lazy.Compile(`\p{Cc}`)

// withoutControls replaces control characters with spaces, so that another user's text can't send commands to the
// terminal.
func withoutControls(text string) string { return controlCharacters.ReplaceAllString(text, " ") }
