package main

import (
	"net/netip"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/internal/director/api"
)

// newExplainCommand returns `drover explain`, which shows what the data path would do with a packet, and why.
func newExplainCommand(env *environment) *cobra.Command {
	var q rules.Packet
	cmd := &cobra.Command{
		Use:   "explain tcp|udp|sctp SOURCE:PORT DESTINATION:PORT",
		Short: "Show what the data path would do with a packet, and why",
		Long: `Show what the data path would do with a packet, and why. Drover runs the data
path's own programs on a copy of its state, so nothing changes: no connection is
opened, and no counter moves.

For SCTP, --flags takes one letter: S for INIT, A for SACK, F for SHUTDOWN, and
R for ABORT.`,
		Example: "  drover explain tcp 203.0.113.7:40000 192.0.2.10:80\n  drover explain tcp 203.0.113.7:40000 192.0.2.10:80 --flags A",
		Args:    exactArgs("tcp|udp|sctp SOURCE:PORT DESTINATION:PORT", 3),
	}
	cmd.Flags().StringVar(&q.Interface, "in", "", "interface on which the packet arrives (default: by the route to SOURCE)")
	cmd.Flags().StringVar(&q.Flags, "flags", "", "TCP flags: any of S, F, R and A (default: S)")
	return withResult(env, cmd, func(args []string) (*rules.Explanation, error) {
		if err := readPacket(&q, args); err != nil {
			return nil, err
		}
		e, err := call(cmd, env, api.Explain, q)
		return &e, asFlag("flags", err)
	}, printExplanation)
}

func readPacket(q *rules.Packet, args []string) (err error) {
	if q.Protocol = args[0]; q.Protocol != "tcp" && q.Protocol != "udp" && q.Protocol != "sctp" {
		return usageError("explain %s: expected tcp, udp or sctp", args[0])
	}
	for i, to := range []*netip.AddrPort{&q.Source, &q.Destination} {
		if *to, err = netip.ParseAddrPort(args[1+i]); err != nil {
			return usageError("explain: %q: expected ADDRESS:PORT, or [ADDRESS]:PORT for IPv6", args[1+i])
		}
	}
	return nil
}

func printExplanation(out *printer, e *rules.Explanation) error {
	rows := [][]cell{{{text: "packet"}, {text: e.Packet + ", by " + e.Interface}}}
	row := func(name, text string) { rows = append(rows, []cell{{text: name}, {text: text}}) }
	row("connection", e.Connection)
	for _, r := range e.MarkRules {
		row("mark rule", r)
	}
	if e.Mark != 0 {
		row("mark", strconv.FormatUint(uint64(e.Mark), 10))
	}
	if e.Access != "" {
		row("access rule", withoutControls(e.Access))
	}
	if e.Service != "" {
		row("service", e.Service+", "+e.Scheduler)
	} else {
		row("service", "none")
	}
	color := map[string]style{"drop": red, "answer": yellow, "forward": green}[e.Verdict]
	rows = append(rows, []cell{{text: "outcome"}, {text: e.Verdict + " " + e.Outcome, style: color}})
	row("", e.Help)
	if e.Advice != "" {
		row("", e.Advice)
	}
	if len(e.Frame) > 0 {
		row("leaves by", e.Device)
		row("as", e.Headers)
	}
	if err := out.table(rows); err != nil || len(e.Choices) == 0 {
		return err
	}
	return printChoices(out, e)
}

func printChoices(out *printer, e *rules.Explanation) error {
	if err := out.printf("\n"); err != nil {
		return err
	}
	rows := [][]cell{header("server", "forward", "#weight", "#active", "#inactive", "")}
	for _, c := range e.Choices {
		color := plain
		if c.Server == e.Server {
			color = green
		}
		rows = append(rows, []cell{
			{text: c.Server, style: color},
			{text: c.Forwarding},
			{text: strconv.Itoa(int(c.Weight)), right: true},
			{text: countText(uint64(c.Active)), right: true},
			{text: countText(uint64(c.Inactive)), right: true},
			{text: c.Why},
		})
	}
	return out.table(rows)
}
