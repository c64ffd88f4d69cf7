package datapathcmd

import (
	"errors"
	"fmt"
	"strconv"

	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/view"
	"github.com/drover-lvs/drover/internal/datapath"
)

// printStatus prints the full status of the data path: summary, interfaces, programs, maps, and all counters, including
// those at zero.
func printStatus(p *ui.Printer, s *datapath.Status) error {
	sections := []struct {
		title string
		rows  [][]ui.Cell
	}{
		{"Interfaces", foldOnTerminal(p, interfaceRows(s.Interfaces))},
		{"Programs", programRows(s.Programs)},
		{"Maps", mapRows(s.Maps)},
		{"Packets", foldOnTerminal(p, counterRows(s.Counters))},
	}

	summary := ui.FoldLastCells(append(summaryRows(s), noteRows(s)...))
	if err := errors.Join(printVerdict(p, s), p.Table(summary)); err != nil {
		return err
	}

	for _, section := range sections {
		if err := p.Printf("\n%s\n", p.Styled(ui.Bold, section.title)); err != nil {
			return err
		}
		if err := p.Table(section.rows); err != nil {
			return err
		}
	}

	return errors.Join(printRefusals(p, s.Refusals), view.PrintRemedies(p, s.Interfaces))
}

// foldOnTerminal is ui.FoldLastCells for a table that scripts read row by row.
func foldOnTerminal(p *ui.Printer, rows [][]ui.Cell) [][]ui.Cell {
	if !p.Terminal {
		return rows
	}
	return ui.FoldLastCells(rows)
}

func printRefusals(p *ui.Printer, refusals []datapath.Refusal) error {
	if len(refusals) == 0 {
		return nil
	}

	rows := [][]ui.Cell{ui.Header("interface", "#packets", "reason")}
	for _, r := range refusals {
		rows = append(rows, []ui.Cell{
			{Text: r.Interface},
			{Text: human.Number(r.Packets), Style: ui.Red, Right: true},
			{Text: r.Reason},
		})
	}

	return errors.Join(p.Printf("\n%s\n", p.Styled(ui.Bold, "Dropped by devices")), p.Table(rows))
}

func summaryRows(s *datapath.Status) [][]ui.Cell {
	version := ui.Cell{Text: "this version", Style: ui.Green}
	if !s.ThisVersion {
		version = ui.Cell{Text: "another version: run drover datapath upgrade", Style: ui.Yellow}
	}

	local := ui.Cell{Text: "balanced; fragments out of order are held", Style: ui.Green}
	if s.ThisVersion && !s.HasPair {
		local = ui.Cell{Text: "not balanced", Style: ui.Yellow}
	}

	return [][]ui.Cell{
		{{Text: "network namespace"}, {Text: "cookie " + strconv.FormatUint(s.Namespace, 10)}},
		{{Text: "programs"}, version},
		connectionsRow(s),
		{{Text: "memory"}, {Text: human.Bytes(s.MemoryBytes)}},
		{{Text: "clients here"}, local},
	}
}

func connectionsRow(s *datapath.Status) []ui.Cell {
	text := fillText(s.Connections, s.Capacity)
	if s.Evicted > 0 {
		text += ", " + human.Number(s.Evicted) + " closed ones evicted"
	}
	return []ui.Cell{{Text: "connections"}, {Text: text, Style: fillStyle(s.Connections, s.Capacity)}}
}

// fillText formats a usage as "12,345 of 1,048,576 (1.2 %)".
func fillText(used, capacity uint32) string {
	text := human.Number(uint64(used)) + " of " + human.Number(uint64(capacity))
	if capacity == 0 {
		return text
	}
	return text + fmt.Sprintf(" (%.1f %%)", 100*float64(used)/float64(capacity))
}

// fillStyle returns yellow from 75% of the capacity, and red from 95%.
func fillStyle(used, capacity uint32) ui.Style {
	switch full := float64(used) / float64(max(capacity, 1)); {
	case full >= 0.95:
		return ui.Red
	case full >= 0.75:
		return ui.Yellow
	}

	return ui.Plain
}

// interfaceRows returns the table of interfaces. The column "mode" stays because scripts read it.
func interfaceRows(interfaces []datapath.Interface) [][]ui.Cell {
	rows := [][]ui.Cell{ui.Header("name", "#index", "mode", "hook", "why")}
	for _, i := range interfaces {
		mode := ui.Cell{Text: i.Mode, Style: ui.Faint}
		rows = append(rows, []ui.Cell{
			{Text: i.Name},
			ui.NumberCell(uint64(i.Index)),
			mode,
			tagCell(view.HookName(i)),
			tagCell(view.HookReason(i)),
		})
	}

	return rows
}

func programRows(programs []datapath.ProgramStatus) [][]ui.Cell {
	rows := [][]ui.Cell{ui.Header("name", "#id", "tag", "#verified instructions", "#runs")}
	for _, program := range programs {
		runs := ui.NumberCell(program.RunCount)
		if program.RunCount == 0 {
			runs = ui.Cell{Text: "-", Style: ui.Faint, Right: true} // not counted: kernel.bpf_stats_enabled is 0
		}

		rows = append(rows, []ui.Cell{
			{Text: program.Name},
			{Text: strconv.FormatUint(uint64(program.ID), 10), Right: true},
			{Text: program.Tag},
			ui.NumberCell(uint64(program.VerifiedInstructions)), runs,
		})
	}

	return rows
}

func mapRows(maps []datapath.MapStatus) [][]ui.Cell {
	rows := [][]ui.Cell{ui.Header("name", "type", "#entries", "#capacity", "#memory")}
	for _, m := range maps {
		rows = append(rows, []ui.Cell{
			{Text: m.Name},
			{Text: m.Type},
			ui.NumberCell(uint64(m.Entries)), ui.NumberCell(uint64(m.MaxEntries)),
			{Text: human.Bytes(m.Bytes), Right: true},
		})
	}

	return rows
}

// counterRows returns the table of packet counters, grouped by verdict.
func counterRows(counters []datapath.Counter) [][]ui.Cell {
	rows := [][]ui.Cell{ui.Header("verdict", "counter", "#packets", "meaning")}
	for _, verdict := range []string{"forward", "answer", "pass", "drop", "hold"} {
		for _, c := range counters {
			if c.Verdict != verdict {
				continue
			}

			value := ui.NumberCell(c.Value)
			switch {
			case c.Value == 0:
				value.Style = ui.Faint
			case verdict == "drop":
				value.Style = ui.Red
			}

			rows = append(rows, []ui.Cell{{Text: verdict}, {Text: c.Name}, value, {Text: c.Help, Style: ui.Faint}})
		}
	}

	return rows
}
