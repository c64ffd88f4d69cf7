package deploycmd

import (
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
)

// shownFiles is how many of a finding's files are named without --verbose.
const shownFiles = 10

// printChanges prints what the site's file changes, with an empty line before it, or nothing.
func printChanges(p *ui.Printer, changes []site.Change) {
	if len(changes) > 0 {
		_ = p.Printf("\nThe file changes:\n")
	}

	for _, c := range changes {
		style := ui.Yellow
		if c.Old == nil {
			style = ui.Green
		} else if c.New == nil {
			style = ui.Red
		}

		_ = p.Paragraph(style, "  "+c.String(), "    ")
	}
}

// printFindings prints the findings with an empty line before them, or nothing.
func printFindings(p *ui.Printer, findings []survey.Finding, verbose bool) {
	if len(findings) > 0 {
		_ = p.Printf("\n")
	}

	for _, f := range findings {
		switch {
		case f.Stops:
			_ = p.Paragraph(ui.Red, "problem: "+f.String(), "  ")
		case f.Warns:
			_ = p.Paragraph(ui.Red, "warning: "+f.String(), "  ")
		default:
			_ = p.Paragraph(ui.Yellow, "note: "+f.String(), "  ")
		}

		for i, name := range f.Files {
			if i == shownFiles && !verbose {
				_ = p.Printf("    and %s more: see --verbose\n", human.Number(uint64(len(f.Files)-i)))
				break
			}

			_ = p.Printf("    %s\n", name)
		}
	}
}

// printBriefPlan prints the titles of the phases, in one paragraph.
func printBriefPlan(p *ui.Printer, changes plan.Plan) {
	var titles []string
	var tasks []plan.Task
	for _, phase := range changes {
		titles = append(titles, phase.Title+".")
		tasks = append(tasks, phase.Tasks...)
	}

	_ = p.Printf("\nThe plan has %s on %s; --verbose lists them:\n",
		human.Count(len(tasks), "step"), human.Count(len(plan.Machines(tasks)), "machine"))
	_ = p.Paragraph(ui.Plain, "  "+strings.Join(slices.Compact(titles), " "), "")
}

// printPlan prints each phase with its tasks. A task that several machines get has one line.
func printPlan(p *ui.Printer, changes plan.Plan) {
	_ = p.Printf("\nThe plan:\n")

	for _, phase := range changes {
		if phase.Rolling && len(plan.Machines(phase.Tasks)) > 1 {
			phase.Title += ", one machine at a time"
		}

		_ = p.Printf("  %s\n", p.Styled(ui.Bold, phase.Title))

		var titles []string
		machines := map[string][]string{}
		for _, t := range phase.Tasks {
			if machines[t.Title] == nil {
				titles = append(titles, t.Title)
			}
			machines[t.Title] = append(machines[t.Title], t.Machine)
		}

		for _, title := range titles {
			_ = p.Paragraph(ui.Plain, "    "+strings.Join(machines[title], ", ")+": "+title, "  ")
		}
	}
}
