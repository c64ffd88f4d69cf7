package ui

import "strings"

// Paragraph prints a text, wrapped between words. Later lines begin with the first line's indent,
// followed by the string hanging. Control characters are removed, because the text may quote a file
// name or another server.
func (p *Printer) Paragraph(s Style, text, hanging string) error {
	text = WithoutControls(strings.ToValidUTF8(text, "?"))

	body := strings.TrimLeft(text, " ")
	indent := strings.TrimSuffix(text, body)

	// Split, unlike Fields, keeps runs of spaces, with which callers align their values.
	words := strings.Split(body, " ")

	lines := []string{indent + words[0]}
	for _, word := range words[1:] {
		last := &lines[len(lines)-1]
		if Width(*last+word) < ScreenWidth {
			*last += " " + word
		} else if word != "" {
			lines = append(lines, indent+hanging+word)
		}
	}

	return p.Printf("%s\n", p.Styled(s, strings.Join(lines, "\n")))
}

// Labelled returns the lines of a label, and of a text that is wrapped at the column indent. An empty text has none.
func (p *Printer) Labelled(label Cell, indent int, text Cell) (lines []string) {
	lead := p.Styled(label.Style, label.Text) + strings.Repeat(" ", max(0, indent-Width(label.Text)))
	for _, line := range WrapMixed(text.Text, ScreenWidth-indent) {
		lines = append(lines, lead+p.Styled(text.Style, line))
		lead = strings.Repeat(" ", indent)
	}

	return lines
}
