package tracecmd

import (
	"net/netip"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/operation"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/internal/director/api"
)

// newExplainCommand returns `drover explain`, which shows what the data path would do with a packet, and why.
func newExplainCommand(env *ui.Env) *cobra.Command {
	var q rules.Packet
	cmd := &cobra.Command{
		Use:   "explain tcp|udp|sctp SOURCE:PORT DESTINATION:PORT",
		Short: "Show what the data path would do with a packet, and why",
		Long: `Show what the data path would do with a packet, and why. Drover runs the data
path's own programs on a copy of its state, so nothing changes: no connection is
opened, and no counter moves.

For SCTP, --flags takes one letter: S for INIT, A for SACK, F for SHUTDOWN, and
R for ABORT.`,
		Example: "  drover explain tcp 203.0.113.7:40000 192.0.2.10:80\n" +
			"  drover explain tcp 203.0.113.7:40000 192.0.2.10:80 --flags A",
		Args: usage.ExactArgs("tcp|udp|sctp SOURCE:PORT DESTINATION:PORT", 3),
	}

	cmd.Flags().StringVar(&q.Interface, "in", "",
		"interface on which the packet arrives (default: by the route to SOURCE)")
	cmd.Flags().StringVar(&q.Flags, "flags", "", "TCP flags: any of S, F, R and A (default: S)")

	return ui.WithResult(env, cmd, func(args []string) (*rules.Explanation, error) {
		if err := readPacket(&q, args); err != nil {
			return nil, err
		}
		e, err := operation.Call(cmd, env, api.Explain, q)
		return &e, operation.AsFlag("flags", err)
	}, printExplanation)
}

func readPacket(q *rules.Packet, args []string) (err error) {
	q.Protocol = args[0]
	if q.Protocol != "tcp" && q.Protocol != "udp" && q.Protocol != "sctp" {
		return usage.Errorf("explain %s: expected tcp, udp or sctp", args[0])
	}

	for i, to := range []*netip.AddrPort{&q.Source, &q.Destination} {
		if *to, err = netip.ParseAddrPort(args[1+i]); err != nil {
			return usage.Errorf("explain: %q: expected ADDRESS:PORT, or [ADDRESS]:PORT for IPv6", args[1+i])
		}
	}

	return nil
}

func printExplanation(out *ui.Printer, e *rules.Explanation) error {
	rows := [][]ui.Cell{{{Text: "packet"}, {Text: e.Packet + ", by " + e.Interface}}}
	row := func(name, text string) { rows = append(rows, []ui.Cell{{Text: name}, {Text: text}}) }
	row("connection", e.Connection)

	for _, r := range e.MarkRules {
		row("mark rule", r)
	}

	if e.Mark != 0 {
		row("mark", strconv.FormatUint(uint64(e.Mark), 10))
	}
	if e.Access != "" {
		row("access rule", ui.WithoutControls(e.Access))
	}

	if e.Service != "" {
		row("service", e.Service+", "+e.Scheduler)
	} else {
		row("service", "none")
	}

	color := map[string]ui.Style{"drop": ui.Red, "answer": ui.Yellow, "forward": ui.Green}[e.Verdict]
	rows = append(rows, []ui.Cell{{Text: "outcome"}, {Text: e.Verdict + " " + e.Outcome, Style: color}})
	row("", e.Help)

	if e.Advice != "" {
		row("", e.Advice)
	}

	if len(e.Frame) > 0 {
		row("leaves by", e.Device)
		row("as", e.Headers)
	}

	if err := out.Table(rows); err != nil || len(e.Choices) == 0 {
		return err
	}

	return printChoices(out, e)
}

func printChoices(out *ui.Printer, e *rules.Explanation) error {
	if err := out.Printf("\n"); err != nil {
		return err
	}

	rows := [][]ui.Cell{ui.Header("server", "forward", "#weight", "#active", "#inactive", "")}
	for _, c := range e.Choices {
		color := ui.Plain
		if c.Server == e.Server {
			color = ui.Green
		}

		rows = append(rows, []ui.Cell{
			{Text: c.Server, Style: color},
			{Text: c.Forwarding},
			{Text: strconv.Itoa(int(c.Weight)), Right: true},
			{Text: human.Number(uint64(c.Active)), Right: true},
			{Text: human.Number(uint64(c.Inactive)), Right: true},
			{Text: c.Why},
		})
	}

	return out.Table(rows)
}
