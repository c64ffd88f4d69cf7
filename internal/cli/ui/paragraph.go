package ui

import (
	"strings"
	"unicode"
)

// Paragraph prints a text, wrapped between words. Later lines begin with the first line's indent,
// followed by the string hanging. Control characters are removed, because the text may quote a file
// name or another server.
func (p *Printer) Paragraph(s Style, text, hanging string) error {
	text = strings.Map(func(c rune) rune {
		if unicode.IsControl(c) {
			return ' '
		}
		return c
	}, strings.ToValidUTF8(text, "?"))

	rest := strings.TrimLeft(text, " ")
	indent := text[:len(text)-len(rest)]
	words := strings.Split(rest, " ")
	lines := []string{indent + words[0]}
	for _, word := range words[1:] {
		if last := &lines[len(lines)-1]; Width(*last+word) < ScreenWidth {
			*last += " " + word
		} else if word != "" {
			lines = append(lines, indent+hanging+word)
		}
	}

	return p.Printf("%s\n", p.Styled(s, strings.Join(lines, "\n")))
}
