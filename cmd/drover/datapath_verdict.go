package main

import (
	"errors"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
)

func newDatapathStatus(env *environment) *cobra.Command {
	var asJSON, all bool
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show whether the data path works, and where packets went",
		Long: `Show whether the data path works, and the counters that are not zero. They count
from the moment it was loaded.

A pipe or a file gets everything, as with --all, so that a script finds its
counter even at zero. Use --all=false for the short form there.`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			status, err := active.ReadStatus()
			if err != nil {
				return notLoaded(err)
			}
			warnOfCardNotes(env)

			if !cmd.Flags().Changed("all") {
				file, ok := env.stdout.(*os.File)
				all = !ok || !isTerminal(int(file.Fd()))
			}
			switch {
			case asJSON:
				return writeJSON(env.stdout, status)
			case status.Hookless:
				return printHooklessStatus(newPrinter(env), status)
			case all:
				return printStatus(newPrinter(env), status)
			}
			return printShortStatus(newPrinter(env), status)
		},
	}
	cmd.Flags().BoolVar(&all, "all", false, "also show programs, maps, and counters at zero")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print everything as JSON")
	return cmd
}

func printDatapathVerdict(p *printer, s *datapath.Status) error {
	problems, verdict := s.Problems(), p.in(green, "OK")
	if len(problems) > 0 {
		verdict = p.in(red, plural(len(problems), "problem"))
	}
	err := p.printf("%s: %s\n", p.in(bold, "Data path"), verdict)
	for _, problem := range problems {
		err = errors.Join(err, p.paragraph(red, "  ! "+problem, "  "))
	}
	return err
}

// printShortStatus prints the data path's health, its interfaces and totals, and the packet counters that are not zero.
func printShortStatus(p *printer, s *datapath.Status) error {
	sums := map[string]uint64{}
	for _, c := range s.Counters {
		sums[c.Verdict] += c.Value
	}
	err := errors.Join(printDatapathVerdict(p, s), p.table(foldLastCells(slices.Concat(hookRows(s.Interfaces), [][]cell{
		connectionsRow(s),
		{{text: "packets"}, {text: countText(datapath.Forwarded(s.Counters)) + " forwarded, " + countText(sums["drop"]) + " dropped"}},
	}, noteRows(s)))))
	counted := slices.DeleteFunc(slices.Clone(s.Counters), func(c datapath.Counter) bool { return c.Value == 0 })
	if len(counted) > 0 {
		err = errors.Join(err, p.printf("\n%s\n", p.in(bold, "Packets")), p.table(foldLastCells(counterRows(counted))))
	}
	err = errors.Join(err, printRefusals(p, s.Refusals), printRemedies(p, s.Interfaces))
	return errors.Join(err, p.printf("\n%s\n", p.in(faint, "--all also shows programs, maps, and counters at zero.")))
}

// foldLastCells makes a table fit screenWidth: a long last cell continues in rows of its own.
func foldLastCells(rows [][]cell) (folded [][]cell) {
	last := len(rows[0]) - 1
	room := screenWidth - 2
	for column := range last {
		width := 0
		for _, row := range rows {
			width = max(width, len(row[column].text))
		}
		room -= width + 2
	}
	for _, row := range rows {
		front := slices.Clone(row[:last])
		for _, line := range wrapWords(row[last].text, room) {
			folded = append(folded, append(front, cell{text: line, style: row[last].style}))
			front = make([]cell, last)
		}
	}
	return folded
}
