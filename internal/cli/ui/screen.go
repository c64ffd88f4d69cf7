package ui

import (
	"strings"

	"github.com/spf13/cobra"
)

// ScreenWidth is the number of columns that screens, paragraphs and help fit into.
const ScreenWidth = 80

// A Screen prints lines and tables that fit a terminal, without cutting anything off. It removes control characters,
// because its texts may come from other machines.
type Screen struct {
	Printer *Printer
	Wide    bool // lines are never wrapped
	Begun   bool // a line has been printed, so the next section needs a gap

	// Err is the first write error. The screen prints nothing after an error.
	Err error

	current string // the line so far
	column  int    // the width of current, without its colour codes
}

// NewScreen returns the screen for a command that has the flag --wide, which turns line wrapping
// off. If the flag is not given, only a terminal gets wrapped lines, because scripts grep the
// output.
func NewScreen(env *Env, cmd *cobra.Command, wide bool) *Screen {
	if !cmd.Flags().Changed("wide") {
		wide = !IsTerminal(env.Stdout)
	}
	return &Screen{Printer: NewPrinter(env), Wide: wide}
}

// Fits reports whether a text that begins at a column needs no wrapping.
func (out *Screen) Fits(column int, text string) bool {
	return out.Wide || column+Width(text) <= ScreenWidth
}

// EndLine prints the line that Put has built, and begins the next line.
func (out *Screen) EndLine() {
	if out.Err == nil {
		out.Err = out.Printer.Printf("%s\n", out.current)
	}
	out.Begun = true
	out.current = ""
	out.column = 0
}

// Gap prints an empty line between two sections.
func (out *Screen) Gap() {
	if out.Begun {
		out.EndLine()
	}
}

// Put writes a cell at a column. If it does not fit there, it goes on lines of its own, at indent.
func (out *Screen) Put(c Cell, column, indent int) {
	text := strings.TrimSpace(printable(c.Text))
	for text != "" {
		if !out.Fits(column, text) {
			column = min(column, indent)
		}

		overlaps := out.column > 0 && out.column+cellGap > column
		if overlaps {
			out.EndLine()
		}

		head := text
		if !out.Fits(column, text) {
			head = firstLineOf(text, ScreenWidth-column)
		}

		out.current += strings.Repeat(" ", column-out.column) + out.Printer.Styled(c.Style, head)
		out.column = column + Width(head)

		text = strings.TrimSpace(text[len(head):])
		column = indent
	}
}

// PutNext is like Put, but writes the cell two spaces after the end of the current line.
func (out *Screen) PutNext(c Cell, indent int) {
	out.Put(c, out.column+cellGap, indent)
}

// Raw prints a line as it is, with its indent and its colour codes.
func (out *Screen) Raw(line string) {
	out.current = line
	out.EndLine()
}

// Line prints cells on one line, two spaces apart.
func (out *Screen) Line(first Cell, more ...Cell) {
	out.Put(first, 0, 2)
	for _, c := range more {
		out.PutNext(c, 2)
	}
	out.EndLine()
}
