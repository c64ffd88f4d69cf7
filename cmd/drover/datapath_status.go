package main

import (
	"errors"
	"fmt"
	"strconv"

	"github.com/drover-lvs/drover/internal/datapath"
)

// printStatus prints the full status of the data path: summary, interfaces, programs, maps, and all counters, including
// those at zero.
func printStatus(p *printer, s *datapath.Status) error {
	sections := []struct {
		title string
		rows  [][]cell
	}{
		{"Interfaces", foldOnTerminal(p, interfaceRows(s.Interfaces))},
		{"Programs", programRows(s.Programs)},
		{"Maps", mapRows(s.Maps)},
		{"Packets", foldOnTerminal(p, counterRows(s.Counters))},
	}
	if err := errors.Join(printDatapathVerdict(p, s), p.table(foldLastCells(append(summaryRows(s), noteRows(s)...)))); err != nil {
		return err
	}
	for _, section := range sections {
		if err := p.printf("\n%s\n", p.in(bold, section.title)); err != nil {
			return err
		}
		if err := p.table(section.rows); err != nil {
			return err
		}
	}
	return errors.Join(printRefusals(p, s.Refusals), printRemedies(p, s.Interfaces))
}

// foldOnTerminal is foldLastCells for a table that scripts read row by row.
func foldOnTerminal(p *printer, rows [][]cell) [][]cell {
	if !p.terminal {
		return rows
	}
	return foldLastCells(rows)
}

func printRefusals(p *printer, refusals []datapath.Refusal) error {
	if len(refusals) == 0 {
		return nil
	}
	rows := [][]cell{header("interface", "#packets", "reason")}
	for _, r := range refusals {
		rows = append(rows, []cell{{text: r.Interface}, {text: countText(r.Packets), style: red, right: true}, {text: r.Reason}})
	}
	return errors.Join(p.printf("\n%s\n", p.in(bold, "Dropped by devices")), p.table(rows))
}

func summaryRows(s *datapath.Status) [][]cell {
	version := cell{text: "this version", style: green}
	if !s.ThisVersion {
		version = cell{text: "another version: run drover datapath upgrade", style: yellow}
	}
	local := cell{text: "balanced; fragments out of order are held", style: green}
	if s.ThisVersion && !s.HasPair {
		local = cell{text: "not balanced", style: yellow}
	}
	return [][]cell{
		{{text: "network namespace"}, {text: "cookie " + strconv.FormatUint(s.Namespace, 10)}},
		{{text: "programs"}, version},
		connectionsRow(s),
		{{text: "memory"}, {text: bytesText(s.MemoryBytes)}},
		{{text: "clients here"}, local},
	}
}

func connectionsRow(s *datapath.Status) []cell {
	text := fillText(s.Connections, s.Capacity)
	if s.Evicted > 0 {
		text += ", " + countText(s.Evicted) + " closed ones evicted"
	}
	return []cell{{text: "connections"}, {text: text, style: fillStyle(s.Connections, s.Capacity)}}
}

// fillText formats a usage as "12,345 of 1,048,576 (1.2 %)".
func fillText(used, capacity uint32) string {
	text := countText(uint64(used)) + " of " + countText(uint64(capacity))
	if capacity == 0 {
		return text
	}
	return text + fmt.Sprintf(" (%.1f %%)", 100*float64(used)/float64(capacity))
}

// fillStyle returns yellow from 75% of the capacity, and red from 95%.
func fillStyle(used, capacity uint32) style {
	switch full := float64(used) / float64(max(capacity, 1)); {
	case full >= 0.95:
		return red
	case full >= 0.75:
		return yellow
	}
	return plain
}

// interfaceRows returns the table of interfaces. The column "mode" stays because scripts read it.
func interfaceRows(interfaces []datapath.Interface) [][]cell {
	rows := [][]cell{header("name", "#index", "mode", "hook", "why")}
	for _, i := range interfaces {
		mode := cell{text: i.Mode, style: faint}
		rows = append(rows, []cell{{text: i.Name}, number(uint64(i.Index)), mode, tagCell(hookName(i)), tagCell(hookReason(i))})
	}
	return rows
}

func programRows(programs []datapath.ProgramStatus) [][]cell {
	rows := [][]cell{header("name", "#id", "tag", "#verified instructions", "#runs")}
	for _, program := range programs {
		runs := number(program.RunCount)
		if program.RunCount == 0 {
			runs = cell{text: "-", style: faint, right: true} // not counted: kernel.bpf_stats_enabled is 0
		}
		rows = append(rows, []cell{
			{text: program.Name},
			{text: strconv.FormatUint(uint64(program.ID), 10), right: true},
			{text: program.Tag},
			number(uint64(program.VerifiedInstructions)), runs,
		})
	}
	return rows
}

func mapRows(maps []datapath.MapStatus) [][]cell {
	rows := [][]cell{header("name", "type", "#entries", "#capacity", "#memory")}
	for _, m := range maps {
		rows = append(rows, []cell{
			{text: m.Name},
			{text: m.Type},
			number(uint64(m.Entries)), number(uint64(m.MaxEntries)),
			{text: bytesText(m.Bytes), right: true},
		})
	}
	return rows
}

// counterRows returns the table of packet counters, grouped by verdict.
func counterRows(counters []datapath.Counter) [][]cell {
	rows := [][]cell{header("verdict", "counter", "#packets", "meaning")}
	for _, verdict := range []string{"forward", "answer", "pass", "drop", "hold"} {
		for _, c := range counters {
			if c.Verdict != verdict {
				continue
			}
			value := number(c.Value)
			switch {
			case c.Value == 0:
				value.style = faint
			case verdict == "drop":
				value.style = red
			}
			rows = append(rows, []cell{{text: verdict}, {text: c.Name}, value, {text: c.Help, style: faint}})
		}
	}
	return rows
}

func number(n uint64) cell { return cell{text: countText(n), right: true} }
