package datapathcmd

import (
	"errors"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/operation"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/cli/view"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
)

func newStatusCommand(env *ui.Env) *cobra.Command {
	var asJSON, all bool
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show whether the data path works, and where packets went",
		Long: `Show whether the data path works, and the counters that are not zero. They count
from the moment it was loaded.

A pipe or a file gets everything, as with --all, so that a script finds its
counter even at zero. Use --all=false for the short form there.`,
		Args: usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			status, err := active.ReadStatus()
			if err != nil {
				return operation.ExplainNotLoaded(err)
			}
			warnOfCardNotes(env)

			if !cmd.Flags().Changed("all") {
				file, ok := env.Stdout.(*os.File)
				all = !ok || !ui.IsTerminal(int(file.Fd()))
			}
			switch {
			case asJSON:
				return ui.WriteJSON(env.Stdout, status)
			case status.Hookless:
				return printHooklessStatus(ui.NewPrinter(env), status)
			case all:
				return printStatus(ui.NewPrinter(env), status)
			}
			return printShortStatus(ui.NewPrinter(env), status)
		},
	}

	cmd.Flags().BoolVar(&all, "all", false, "also show programs, maps, and counters at zero")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print everything as JSON")
	return cmd
}

func printDatapathVerdict(p *ui.Printer, s *datapath.Status) error {
	problems := s.Problems()
	verdict := p.Styled(ui.Green, "OK")
	if len(problems) > 0 {
		verdict = p.Styled(ui.Red, human.Count(len(problems), "problem"))
	}

	err := p.Printf("%s: %s\n", p.Styled(ui.Bold, "Data path"), verdict)
	for _, problem := range problems {
		err = errors.Join(err, p.Paragraph(ui.Red, "  ! "+problem, "  "))
	}

	return err
}

// printShortStatus prints the data path's health, its interfaces and totals, and the packet counters that are not zero.
func printShortStatus(p *ui.Printer, s *datapath.Status) error {
	sums := map[string]uint64{}
	for _, c := range s.Counters {
		sums[c.Verdict] += c.Value
	}

	err := errors.Join(printDatapathVerdict(p, s), p.Table(ui.FoldLastCells(slices.Concat(hookRows(s.Interfaces), [][]ui.Cell{
		connectionsRow(s),
		{{Text: "packets"}, {Text: human.Number(datapath.Forwarded(s.Counters)) + " forwarded, " + human.Number(sums["drop"]) + " dropped"}},
	}, noteRows(s)))))

	counted := slices.DeleteFunc(slices.Clone(s.Counters), func(c datapath.Counter) bool { return c.Value == 0 })
	if len(counted) > 0 {
		err = errors.Join(err, p.Printf("\n%s\n", p.Styled(ui.Bold, "Packets")), p.Table(ui.FoldLastCells(counterRows(counted))))
	}

	err = errors.Join(err, printRefusals(p, s.Refusals), view.PrintRemedies(p, s.Interfaces))
	return errors.Join(err, p.Printf("\n%s\n", p.Styled(ui.Faint, "--all also shows programs, maps, and counters at zero.")))
}
