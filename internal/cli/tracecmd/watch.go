package tracecmd

import (
	"context"
	"fmt"
	"os/signal"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/operation"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/text/units"
)

const filterHelp = `FILTER is one or more of these; packets must match all of them:
  proto tcp|udp|sctp|icmp|icmp6
  host ADDRESS[/BITS]     source or destination
  port N                  source or destination
  in INTERFACE            interface on which the packet arrives
  verdict pass|forward|hold|answer|drop
  outcome NAME            a counter of "drover datapath status"`

// parseFilter parses the FILTER of trace and capture, which consists of pairs such as "port 80".
func parseFilter(words []string) (datapath.Filter, error) {
	var f datapath.Filter
	for i := 0; i < len(words); i += 2 {
		if i+1 == len(words) {
			return f, usage.Errorf("filter: %q needs a value after it", words[i])
		}
		if err := addToFilter(&f, words[i], words[i+1]); err != nil {
			return f, err
		}
	}

	return f, nil
}

func addToFilter(f *datapath.Filter, word, value string) (err error) {
	switch word {
	case "proto":
		protocol, ok := map[string]lvs.Protocol{
			"tcp":   lvs.TCP,
			"udp":   lvs.UDP,
			"sctp":  lvs.SCTP,
			"icmp":  unix.IPPROTO_ICMP,
			"icmp6": unix.IPPROTO_ICMPV6,
		}[value]

		f.Protocol = protocol
		if !ok {
			return usage.Errorf("filter: proto %q: expected tcp, udp, sctp, icmp or icmp6", value)
		}

	case "host":
		if f.Host, err = rules.ParsePrefix(value); err != nil {
			return usage.Errorf("filter: host %q: expected ADDRESS or ADDRESS/BITS", value)
		}

	case "port":
		n, err := strconv.ParseUint(value, 10, 16)
		f.Port = uint16(n)
		if err != nil || n == 0 {
			return usage.Errorf("filter: port %q: expected 1 to 65535", value)
		}

	case "in":
		f.Interface = value

	case "verdict", "outcome":
		f.Outcomes = append(f.Outcomes, value)

	default:
		return usage.Errorf("filter: %q: expected proto, host, port, in, verdict or outcome", word)
	}

	return nil
}

// watchFlags holds --count and --for, which end a trace or a capture.
type watchFlags struct {
	count   int
	seconds time.Duration
}

func (w *watchFlags) addTo(cmd *cobra.Command) {
	cmd.Flags().IntVar(&w.count, "count", 0, "stop after this many packets")
	cmd.Flags().Var(units.Duration(&w.seconds, 0), "for", "stop after this time, such as 10s")
}

// watch calls f with each packet until a signal, the time or the count ends it.
func (w watchFlags) watch(
	parent context.Context,
	filter datapath.Filter,
	snap uint32,
	f func(*datapath.Event) error,
) (hidden uint64, err error) {
	ctx, stop := signal.NotifyContext(parent, unix.SIGINT, unix.SIGTERM, unix.SIGHUP)
	defer stop()

	if w.seconds > 0 {
		var end context.CancelFunc
		ctx, end = context.WithTimeout(ctx, w.seconds)
		defer end()
	}

	ctx, end := context.WithCancel(ctx)
	defer end()

	left := w.count
	err = operation.WithTable(false, func(table active.Table) error {
		hidden, err = table.Watch(ctx, filter, snap, func(e *datapath.Event) error {
			if ctx.Err() != nil {
				return nil
			}

			left--
			if left == 0 {
				end()
			}

			return f(e)
		})

		return err
	})

	return hidden, err
}

// newTraceCommand returns `drover trace`, which shows live what the data path does with each packet.
func newTraceCommand(env *ui.Env) *cobra.Command {
	var w watchFlags
	asJSON := false
	cmd := &cobra.Command{
		Use:   "trace [FILTER]",
		Short: "Show live what the data path does with packets",
		Long: `Show what the data path does with each packet, one line per packet, until
interrupted. At most 5,000 packets per second and CPU are shown. Tracing costs
nothing while it is not in use. If this command is killed, the data path stops
tracing within seconds.

` + filterHelp,
		Example: "  drover trace host 203.0.113.7 port 80\n  drover trace verdict drop --for 10s",
		RunE: func(cmd *cobra.Command, args []string) error {
			filter, err := parseFilter(args)
			if err != nil {
				return err
			}

			out := ui.NewPrinter(env)
			hidden, err := w.watch(cmd.Context(), filter, 0, func(e *datapath.Event) error {
				if asJSON {
					return ui.WriteJSON(env.Stdout, eventJSON(e))
				}
				return out.Printf("%s\n", eventLine(out, e))
			})
			if err == nil && hidden > 0 {
				fmt.Fprintf(env.Stderr, "drover: %s more packets were not shown\n", human.Number(hidden))
			}

			return err
		},
	}

	w.addTo(cmd)
	return ui.WithJSONFlag(cmd, &asJSON)
}

const clockForm = "15:04:05.000"

// eventLine formats a packet as "12:01:03.120  eth0  TCP 203.0.113.7:40112 > 192.0.2.10:80  forward route  ESTABLISHED,
// server ...".
func eventLine(out *ui.Printer, e *datapath.Event) string {
	return fmt.Sprintf("%s  %-6s %-4s %s > %s  %s%s",
		e.At.Format(clockForm),
		e.Interface,
		protocolName(e.Protocol),
		endpointText(e.Protocol, e.From.String()),
		endpointText(e.Protocol, e.To.String()),
		outcomeText(out, e.Outcome),
		connectionText(e),
	)
}

func protocolName(p lvs.Protocol) string {
	switch p {
	case lvs.TCP, lvs.UDP, lvs.SCTP:
		return p.String()
	case unix.IPPROTO_ICMP, unix.IPPROTO_ICMPV6:
		return "ICMP"
	case lvs.ProtocolNone:
		return "-"
	}

	return strconv.Itoa(int(p))
}

// endpointText drops the port from an address if the protocol has no ports.
func endpointText(p lvs.Protocol, text string) string {
	if p.HasPorts() {
		return text
	}
	return strings.TrimSuffix(text, ":0")
}

func outcomeText(out *ui.Printer, c datapath.Counter) string {
	color := map[string]ui.Style{"drop": ui.Red, "answer": ui.Yellow, "forward": ui.Green}[c.Verdict]
	return out.Styled(color, c.Verdict+" "+c.Name)
}

// connectionText formats a packet's mark, connection state and server, where it has them.
func connectionText(e *datapath.Event) string {
	var text strings.Builder
	if e.Mark != 0 {
		fmt.Fprintf(&text, "  mark %d", e.Mark)
	}
	if e.Server.IsValid() {
		fmt.Fprintf(&text, "  %s, server %s", lvs.StateName(e.Protocol, e.State), e.Server)
	}

	return text.String()
}

// eventRow is a packet as trace and incident print it with --json.
type eventRow struct {
	Time      time.Time `json:"time"`
	Interface string    `json:"interface"`
	Protocol  string    `json:"protocol"`
	From      string    `json:"from"`
	To        string    `json:"to"`
	Verdict   string    `json:"verdict"`
	Outcome   string    `json:"outcome"`
	Mark      uint32    `json:"mark,omitempty"`
	Server    string    `json:"server,omitempty"`
	State     string    `json:"state,omitempty"`
	Reply     bool      `json:"reply,omitempty"`
	Times     int       `json:"times,omitempty"` // of incidents: how often in a row
}

func eventJSON(e *datapath.Event) eventRow {
	row := eventRow{
		Time:      e.At,
		Interface: e.Interface,
		Protocol:  protocolName(e.Protocol),
		From:      e.From.String(),
		To:        e.To.String(),
		Verdict:   e.Outcome.Verdict,
		Outcome:   e.Outcome.Name,
		Mark:      e.Mark,
		Reply:     e.Reply,
	}

	if e.Server.IsValid() {
		row.Server = e.Server.String()
		row.State = lvs.StateName(e.Protocol, e.State)
	}

	return row
}
