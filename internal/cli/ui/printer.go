package ui

import (
	"fmt"
	"io"
)

// A Style is an ANSI "Select Graphic Rendition" code (ECMA-48, Section 8.3.117).
type Style string

// The styles that commands use.
const (
	Plain  Style = ""
	Bold   Style = "1"
	Faint  Style = "2"
	Red    Style = "31"
	Green  Style = "32"
	Yellow Style = "33"
)

// A Printer writes output for people: in colour on a terminal, and plain into a pipe.
type Printer struct {
	Out      io.Writer
	Color    bool
	Terminal bool // lines that a script would read whole may be folded
}

// NewPrinter returns a printer for stdout.
func NewPrinter(env *Env) *Printer {
	return NewPrinterFor(env, env.Stdout)
}

// NewPrinterFor returns a printer for w. It uses colours on a terminal, unless NO_COLOR is set (no-color.org).
func NewPrinterFor(env *Env, w io.Writer) *Printer {
	return &Printer{
		Out:      w,
		Color:    env.CanRedraw(w) && env.Getenv("NO_COLOR") == "",
		Terminal: IsTerminal(w),
	}
}

// Printf prints a formatted text, and never wraps it.
func (p *Printer) Printf(format string, args ...any) error {
	_, err := fmt.Fprintf(p.Out, format, args...)
	return err
}

// Styled returns text in style s, or unchanged if colours are off.
func (p *Printer) Styled(s Style, text string) string {
	if !p.Color || s == Plain {
		return text
	}
	return "\x1b[" + string(s) + "m" + text + "\x1b[0m"
}
