package main

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/text/english"
)

// A style is an ANSI "Select Graphic Rendition" code (ECMA-48, Section 8.3.117).
type style string

const (
	plain  style = ""
	bold   style = "1"
	faint  style = "2"
	red    style = "31"
	green  style = "32"
	yellow style = "33"
)

// printer writes output for people: in colour on a terminal, and plain into a pipe.
type printer struct {
	w        io.Writer
	color    bool
	terminal bool // lines that a script would read whole may be folded
}

// newPrinter returns a printer for stdout. It uses colours on a terminal, unless NO_COLOR is set (no-color.org).
func newPrinter(env *environment) *printer {
	file, ok := env.stdout.(*os.File)
	terminal := ok && isTerminal(int(file.Fd()))
	color := terminal && env.getenv("NO_COLOR") == "" && env.getenv("TERM") != "dumb"
	return &printer{w: env.stdout, color: color, terminal: terminal}
}

func isTerminal(fd int) bool {
	_, err := unix.IoctlGetTermios(fd, unix.TCGETS)
	return err == nil
}

func (p *printer) printf(format string, args ...any) error {
	_, err := fmt.Fprintf(p.w, format, args...)
	return err
}

// in returns text in style s, or unchanged if colours are off.
func (p *printer) in(s style, text string) string {
	if !p.color || s == plain {
		return text
	}
	return "\x1b[" + string(s) + "m" + text + "\x1b[0m"
}

// cell is one field of a table.
type cell struct {
	text  string
	style style
	right bool // align to the right, as numbers are
}

// table prints rows in aligned columns, indented by two spaces. Colour codes don't count towards the widths.
func (p *printer) table(rows [][]cell) error {
	var widths []int
	for _, row := range rows {
		for i, c := range row {
			if i == len(widths) {
				widths = append(widths, 0)
			}
			widths[i] = max(widths[i], utf8.RuneCountInString(c.text))
		}
	}
	for _, row := range rows {
		for len(row) > 0 && row[len(row)-1].text == "" { // or the line would end with blanks
			row = row[:len(row)-1]
		}
		var line strings.Builder
		for i, c := range row {
			pad := strings.Repeat(" ", widths[i]-utf8.RuneCountInString(c.text))
			line.WriteString("  ")
			if c.right {
				line.WriteString(pad)
			}
			line.WriteString(p.in(c.style, c.text))
			if !c.right && i < len(row)-1 {
				line.WriteString(pad)
			}
		}
		if err := p.printf("%s\n", strings.TrimRight(line.String(), " ")); err != nil {
			return err
		}
	}
	return nil
}

// bytesText formats a size in binary units: "512 B", "1.5 KiB", "96 MiB".
func bytesText(n uint64) string {
	if n < 1024 {
		return strconv.FormatUint(n, 10) + " B"
	}
	value, unit := float64(n)/1024, 0
	for value >= 1023.95 && unit < len("KMGTPE")-1 {
		value, unit = value/1024, unit+1
	}
	text := strings.TrimSuffix(strconv.FormatFloat(value, 'f', 1, 64), ".0")
	return text + " " + "KMGTPE"[unit:unit+1] + "iB"
}

// countText formats a number with thousands separators: "1,048,576".
func countText(n uint64) string {
	digits := strconv.FormatUint(n, 10)
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return digits
}

// plural formats a count, with thousands separators, and its noun in the singular or plural: "1 file", "1,024 files".
func plural(n int, noun string) string { return countText(uint64(n)) + " " + english.Plural(n, noun) }

// header returns the heading row of a table. A name that begins with # is aligned to the right, for a column of
// numbers.
func header(names ...string) []cell {
	cells := make([]cell, len(names))
	for i, name := range names {
		text, right := strings.CutPrefix(name, "#")
		cells[i] = cell{text: text, style: faint, right: right}
	}
	return cells
}

// tableWithNotes writes a table with a wrapped note below each row that has one.
func (p *printer) tableWithNotes(rows [][]cell, notes []string) error {
	var table strings.Builder
	aside := *p
	aside.w = &table
	err := aside.table(rows)
	for i, line := range slices.Collect(strings.Lines(table.String())) {
		if err == nil {
			err = p.printf("%s", line)
		}
		if err == nil && notes[i] != "" {
			err = p.paragraph(faint, "      "+notes[i], "")
		}
	}
	return err
}
