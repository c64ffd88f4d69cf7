package datapathcmd

import (
	"errors"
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
				all = !ui.IsTerminal(env.Stdout)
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

func printVerdict(p *ui.Printer, s *datapath.Status) error {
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
	var dropped uint64
	var nonzero []datapath.Counter
	for _, c := range s.Counters {
		if c.Verdict == "drop" {
			dropped += c.Value
		}
		if c.Value != 0 {
			nonzero = append(nonzero, c)
		}
	}

	packets := human.Number(datapath.Forwarded(s.Counters)) + " forwarded, " + human.Number(dropped) + " dropped"
	totals := [][]ui.Cell{connectionsRow(s), {{Text: "packets"}, {Text: packets}}}
	summary := slices.Concat(hookRows(s.Interfaces), totals, noteRows(s))

	err := printVerdict(p, s)
	err = errors.Join(err, p.Table(ui.FoldLastCells(summary)))

	if len(nonzero) > 0 {
		err = errors.Join(err, p.Printf("\n%s\n", p.Styled(ui.Bold, "Packets")))
		err = errors.Join(err, p.Table(ui.FoldLastCells(counterRows(nonzero))))
	}

	err = errors.Join(err, printRefusals(p, s.Refusals))
	err = errors.Join(err, view.PrintRemedies(p, s.Interfaces))

	hint := p.Styled(ui.Faint, "--all also shows programs, maps, and counters at zero.")
	return errors.Join(err, p.Printf("\n%s\n", hint))
}
