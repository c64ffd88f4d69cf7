package explain

import (
	"fmt"
	"io"
	"strings"
	"unicode"
)

const (
	labelWidth = 9
	lineWidth  = 80
)

// WriteText writes the report for a terminal.
func (p *Report) WriteText(w io.Writer) error {
	var t text
	t.add("Result", p.Result)

	if len(p.Servers) > 0 {
		t.add("", "servers: "+strings.Join(p.Servers, " "))
	}
	if p.NeedsClient {
		t.add("", "That depends on the client's address: add --client.")
	}
	if p.Site != nil {
		t.add("Site", fmt.Sprintf("%s on %s (%s:%d)", p.Site.Match, p.Listener, p.Site.File, p.Site.Line))
	}

	for _, to := range p.Reroutes {
		t.add("Reroute", to)
	}

	if p.Path != "" {
		t.add("Path", p.Path)
	}

	p.addRules(&t)
	p.addGuards(&t)

	for _, line := range p.Actions {
		t.add("Actions", line)
	}

	_, err := io.WriteString(w, t.String())
	return err
}

func (p *Report) addRules(t *text) {
	for _, r := range p.Rules {
		verdict := "matches"
		if r.Failed == r.Match {
			verdict = "does not match"
		} else if !r.Matches {
			verdict = "does not match, because of " + r.Failed
		}

		t.add("Rules", fmt.Sprintf("%s: %s: %s", p.place(r.Block), r.Match, verdict))
	}

	if n := len(p.Rules); n > 0 && !p.Rules[n-1].Matches {
		t.add("Rules", "None matches, so the site's actions apply.")
	}
}

func (p *Report) addGuards(t *text) {
	for _, g := range p.Guards {
		line := fmt.Sprintf("%s: %s", p.place(g.Block), g.Match)
		if g.Covers != "" {
			line += " (covers " + g.Covers + ")"
		}

		line += ": " + strings.Join(g.Guards, ", ")
		if g.Refuses {
			line += ": refuses"
		}

		t.add("Guards", line)
	}
}

// place names a block's line, with its file unless that is the site's.
func (p *Report) place(b Block) string {
	if b.File == p.Site.File {
		return fmt.Sprint("line ", b.Line)
	}
	return fmt.Sprintf("%s:%d", b.File, b.Line)
}

// A text is lines with labels in front.
type text struct {
	strings.Builder
	label string // the last one, which is not repeated
}

// add adds a line, wrapped at blanks. A decoded path may have control characters, which it replaces.
func (t *text) add(label, line string) {
	if label == t.label {
		label = ""
	} else {
		t.label = label
	}

	line = strings.Map(func(c rune) rune {
		if unicode.IsControl(c) {
			return '?'
		}
		return c
	}, line)

	current := fmt.Sprintf("%-*s", labelWidth-1, label)
	for i, word := range strings.Split(line, " ") {
		if i > 0 && len(current)+1+len(word) > lineWidth {
			t.WriteString(current + "\n")
			current = strings.Repeat(" ", labelWidth+1)
		}
		current += " " + word
	}

	t.WriteString(current + "\n")
}
