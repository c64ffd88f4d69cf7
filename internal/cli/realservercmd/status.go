package realservercmd

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/agent/realserver"
	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/cli/view"
	"github.com/drover-lvs/drover/internal/datapath/admin"
)

func newStatusCommand(env *ui.Env) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show VIPs, tunnels and counters, and warn of ARP for a VIP",
		Args:  usage.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			record, err := realserver.DefaultRecord()
			if err != nil {
				return err
			}
			defer realserver.ForgetFolder()

			status, err := realserver.ReadStatus(record)
			if err != nil {
				return err
			}

			if asJSON {
				return ui.WriteJSON(env.Stdout, status)
			}

			return printStatus(ui.NewPrinter(env), status)
		},
	}

	return ui.WithJSONFlag(cmd, &asJSON)
}

// printStatus prints a real server's status: its problems, its setup, and its packet counters.
func printStatus(p *ui.Printer, s *realserver.Status) error {
	for _, problem := range s.Problems {
		what, fix, _ := strings.Cut(problem, "; run: ")
		if err := errors.Join(p.Paragraph(ui.Red, "Problem: "+what+". Run:", ""), p.Printf("  %s\n\n", fix)); err != nil {
			return err
		}
	}

	rows := [][]ui.Cell{
		{{Text: "VIPs on lo"}, {Text: orNone(joined(s.VIPs))}},
		{{Text: "tunnel"}, {Text: string(s.Tunnel)}},
	}

	if s.Tunnel != realserver.None {
		ports := strings.Trim(fmt.Sprint(s.Ports), "[]")
		rows = append(rows, []ui.Cell{{Text: "ports of GUE"}, {Text: orNone(ports)}})
	}

	if len(s.Devices) > 0 {
		rows = append(rows, []ui.Cell{{Text: "devices"}, {Text: strings.Join(s.Devices, ", ")}})
	}
	if len(s.Interfaces) > 0 {
		rows = append(rows, []ui.Cell{{Text: "attached to"}, {Text: admin.InterfaceNames(s.Interfaces)}})
	}

	for _, i := range s.Interfaces {
		if i.Why != "" {
			rows = append(rows, []ui.Cell{{Text: "hook"}, {Text: view.HookText(i)}})
		}
	}

	if s.LeftToTC > 0 {
		text := human.Number(s.LeftToTC) + " packets, because the driver hid their headers from XDP"
		rows = append(rows, []ui.Cell{{Text: "unpacked at TC"}, {Text: text}})
	}

	if s.MSS4 > 0 || s.MSS6 > 0 {
		text := fmt.Sprintf("at most %d (IPv4), %d (IPv6); %s lowered", s.MSS4, s.MSS6, human.Number(s.Clamped))
		rows = append(rows, []ui.Cell{{Text: "segment sizes"}, {Text: text}})
	}

	if len(s.QuietPorts) > 0 {
		text := fmt.Sprintf("%s; resets dropped: %s",
			strings.Trim(fmt.Sprint(s.QuietPorts), "[]"), human.Number(s.Quieted))
		rows = append(rows, []ui.Cell{{Text: "quiet ports"}, {Text: text}})
	}

	if err := p.Printf("%s\n", p.Styled(ui.Bold, "Real server")); err != nil {
		return err
	}

	err := errors.Join(p.Table(ui.FoldLastCells(rows)), view.PrintRemedies(p, s.Interfaces))
	if err != nil || len(s.Counters) == 0 {
		return err
	}

	if err := p.Printf("\n%s\n", p.Styled(ui.Bold, "Packets")); err != nil {
		return err
	}

	counters := [][]ui.Cell{ui.Header("verdict", "counter", "#packets", "meaning")}
	for _, c := range s.Counters {
		value := ui.NumberCell(c.Value)
		switch {
		case c.Value == 0:
			value.Style = ui.Faint
		case c.Verdict == "drop":
			value.Style = ui.Red
		}

		counters = append(counters, []ui.Cell{{Text: c.Verdict}, {Text: c.Name}, value, {Text: c.Help, Style: ui.Faint}})
	}

	return p.Table(ui.FoldLastCells(counters))
}

func orNone(text string) string {
	if text == "" {
		return "none"
	}
	return text
}
