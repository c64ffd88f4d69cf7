package view

import (
	"cmp"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// findingIndent is the column at which the texts of a finding begin, behind their labels.
const findingIndent = 12

// A Finding is a problem as the doctor and status show it to people: its level and headline, and below them the
// evidence, the causes and what to do next.
type Finding struct {
	Problem *status.Problem
	Chinese bool
	Since   string   // when it began; optional
	Effects []string // the headlines of the problems that follow from it; optional
}

// Lines returns the finding's lines, wrapped to the screen's width and in the printer's colours.
func (f *Finding) Lines(p *ui.Printer) []string {
	words := WordsOf(f.Problem, f.Chinese)
	if director := f.Problem.Director; director != "" {
		words.What = f.say("On "+director+": ", director+" 上：") + words.What
	}

	why := f.say("Cause", "原因")
	advice := f.say("Cure", "处理")
	if len(f.Problem.Causes) > 0 {
		why = f.say("Causes", "可能原因")
		advice = f.say("Check", "排查")
	}

	lines := p.Labelled(f.level(), findingIndent, ui.Cell{Text: words.What, Style: ui.Bold})
	addRow := func(label, text string) {
		row := p.Labelled(ui.Cell{Text: "  " + label, Style: ui.Faint}, findingIndent, ui.Cell{Text: text})
		lines = append(lines, row...)
	}

	addRow(f.say("Since", "开始时间"), f.Since)
	addRow(f.say("Evidence", "证据"), words.Evidence)
	addRow(why, words.Why)
	addRow(advice, words.Advice)

	label := f.say("Effects", "影响")
	for _, effect := range f.Effects {
		addRow(label, effect)
		label = ""
	}

	return lines
}

func (f *Finding) level() ui.Cell {
	return map[status.Level]ui.Cell{
		status.Critical: {Text: f.say("CRITICAL", "严重"), Style: ui.Red},
		status.Warning:  {Text: f.say("WARNING", "警告"), Style: ui.Yellow},
		status.Notice:   {Text: f.say("NOTICE", "提示"), Style: ui.Faint},
	}[f.Problem.Level]
}

func (f *Finding) say(english, chinese string) string {
	if f.Chinese {
		return chinese
	}

	return english
}

// WordsOf returns the words of a problem in English or Chinese. English stands in for a Chinese text that is missing.
func WordsOf(p *status.Problem, chinese bool) status.Words {
	var preferred status.Words
	if chinese {
		preferred = p.Chinese
	}

	return status.Words{
		What:     cmp.Or(preferred.What, p.What),
		Why:      cmp.Or(preferred.Why, p.Why),
		Advice:   cmp.Or(preferred.Advice, p.Advice),
		Evidence: cmp.Or(preferred.Evidence, p.Evidence),
	}
}
