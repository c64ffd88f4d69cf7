package main

import (
	"cmp"
	"os"
	"slices"
	"strings"
	"unicode"

	"github.com/spf13/cobra"
	"golang.org/x/text/width"
)

// screenWidth is the number of columns that screens, paragraphs and help fit into.
const screenWidth = 80

// A screen prints lines and tables that fit a terminal, without cutting anything off. It removes control characters,
// because its texts may come from other machines.
type screen struct {
	p    *printer
	wide bool  // never wrap
	err  error // the first write error

	begun   bool
	current string // the line so far
	column  int    // and its width
}

// newScreen returns the screen for a command that has the flag --wide, which turns line wrapping off. If the flag is not
// given, only a terminal gets wrapped lines, because scripts grep the output.
func newScreen(env *environment, cmd *cobra.Command, wide bool) *screen {
	if !cmd.Flags().Changed("wide") {
		file, ok := env.stdout.(*os.File)
		wide = !ok || !isTerminal(int(file.Fd()))
	}
	return &screen{p: newPrinter(env), wide: wide}
}

// columnsOf returns the width of a text on a terminal, where Chinese characters take two columns.
func columnsOf(text string) (n int) {
	for _, c := range text {
		if kind := width.LookupRune(c).Kind(); kind == width.EastAsianWide || kind == width.EastAsianFullwidth {
			n++
		}
		n++
	}
	return n
}

func (out *screen) fits(column int, text string) bool {
	return out.wide || column+columnsOf(text) <= screenWidth
}

func (out *screen) endLine() {
	if out.err == nil {
		out.err = out.p.printf("%s\n", out.current)
	}
	out.begun, out.current, out.column = true, "", 0
}

// gap prints an empty line between two sections.
func (out *screen) gap() {
	if out.begun {
		out.endLine()
	}
}

// put writes a cell at a column. If it does not fit there, it goes on lines of its own, at indent.
func (out *screen) put(c cell, column, indent int) {
	text := strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, c.text)
	for text = strings.TrimSpace(text); text != ""; column = indent {
		if !out.fits(column, text) {
			column = min(column, indent)
		}
		if out.column > 0 && out.column+2 > column {
			out.endLine()
		}
		head := text
		if !out.fits(column, text) {
			head = firstLineOf(text, screenWidth-column)
		}
		out.current += strings.Repeat(" ", column-out.column) + out.p.in(c.style, head)
		out.column, text = column+columnsOf(head), strings.TrimSpace(text[len(head):])
	}
}

// putNext is like put, but writes the cell two spaces after the end of the current line.
func (out *screen) putNext(c cell, indent int) {
	out.put(c, out.column+2, indent)
}

// raw prints a line as it is, with its indent and its colour codes.
func (out *screen) raw(line string) {
	out.current = line
	out.endLine()
}

// firstLineOf returns the longest start of text that fits in room columns. It breaks at a space, and keeps a quoted
// command whole if it can.
func firstLineOf(text string, room int) string {
	var end, blank, unquoted int
	quoted := false
	for i, c := range text {
		if end, quoted = i, quoted != (c == '"'); c == ' ' {
			if blank = i; !quoted {
				unquoted = i
			}
		}
		if room -= columnsOf(string(c)); room < 0 {
			break
		}
	}
	return strings.TrimSpace(text[:cmp.Or(unquoted, blank, end)])
}

// line prints cells on one line, two spaces apart.
func (out *screen) line(first cell, more ...cell) {
	out.put(first, 0, 2)
	for _, c := range more {
		out.putNext(c, 2)
	}
	out.endLine()
}

// table prints rows, of which the first is the heading. notes is the number of trailing columns that hold remarks. A remark
// that does not fit on its row's line goes below the row.
func (out *screen) table(rows [][]cell, notes int) {
	widths := out.widths(rows, len(rows[0])-notes)
	for n, row := range rows {
		column := 2
		for i, w := range widths {
			pad := 0
			if row[i].right {
				pad = max(0, w-columnsOf(row[i].text))
			}
			out.put(row[i], column+pad, 4)
			column += w + 2
		}
		for _, note := range row[len(widths):] {
			if at := max(column, out.column+2); n > 0 || out.fits(at, note.text) {
				out.put(note, at, 4)
			}
		}
		out.endLine()
	}
}

// widths returns the width of each column, narrowing the widest until all fit the screen. A cell may then be wider than its
// column; as in df, the rest of its row continues on the next line.
func (out *screen) widths(rows [][]cell, columns int) []int {
	widths, total := make([]int, columns), 0
	for i := range widths {
		for _, row := range rows {
			widths[i] = max(widths[i], columnsOf(row[i].text))
		}
		total += 2 + widths[i]
	}
	for ; !out.fits(total, ""); total-- {
		widths[slices.Index(widths, slices.Max(widths))]--
	}
	return widths
}
