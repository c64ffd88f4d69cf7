package ui

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/drover-lvs/drover/internal/cli/human"
)

// A Cell is one field of a table.
type Cell struct {
	Text  string
	Style Style
	Right bool // align to the right, as numbers are
}

// Header returns the heading row of a table. A name that begins with # is aligned to the right, for a column of
// numbers.
func Header(names ...string) []Cell {
	cells := make([]Cell, len(names))
	for i, name := range names {
		text, right := strings.CutPrefix(name, "#")
		cells[i] = Cell{Text: text, Style: Faint, Right: right}
	}
	return cells
}

// NumberCell returns a cell with a number, aligned to the right.
func NumberCell(n uint64) Cell { return Cell{Text: human.Number(n), Right: true} }

// Table prints rows in aligned columns, indented by two spaces. It never wraps a row.
func (p *Printer) Table(rows [][]Cell) error {
	for _, line := range p.FormatTable(rows) {
		if err := p.Printf("%s\n", line); err != nil {
			return err
		}
	}
	return nil
}

// FormatTable returns the line that Table prints for each row, without the newline.
func (p *Printer) FormatTable(rows [][]Cell) []string {
	l := newLayout(rows, utf8.RuneCountInString)

	lines := make([]string, len(rows))
	for i, row := range rows {
		lines[i] = p.formatRow(l, row)
	}

	return lines
}

func (p *Printer) formatRow(l *layout, row []Cell) string {
	// An empty cell may still get colour codes, which would hide the spaces before it from TrimRight.
	for len(row) > 0 && row[len(row)-1].Text == "" {
		row = row[:len(row)-1]
	}

	var line strings.Builder
	end := 0
	for i, c := range row {
		offset := l.offset(i, c)
		line.WriteString(strings.Repeat(" ", offset-end))
		line.WriteString(p.Styled(c.Style, c.Text))
		end = offset + l.measure(c.Text)
	}

	return strings.TrimRight(line.String(), " ")
}

// Table prints rows, of which the first is the heading. remarks is the number of trailing columns that hold remarks. A
// remark that does not fit on its row's line goes below the row.
//
// The other columns are narrowed to fit the screen. A cell may then be wider than its column; as in df, the rest of its
// row continues on the next line.
func (out *Screen) Table(rows [][]Cell, remarks int) {
	const indent = 2 * cellGap // of a row's further lines

	aligned := len(rows[0]) - remarks
	l := newLayout(rows, Width)
	if !out.Wide {
		l.shrink(aligned)
	}

	for n, row := range rows {
		for i, c := range row[:aligned] {
			out.Put(c, l.offset(i, c), indent)
		}

		isHeading := n == 0
		for _, remark := range row[aligned:] {
			offset := max(l.width(aligned), out.column) + cellGap
			if isHeading && !out.Fits(offset, remark.Text) {
				continue
			}
			out.Put(remark, offset, indent)
		}

		out.EndLine()
	}
}

// FoldLastCells makes a table fit ScreenWidth: a long last cell continues in rows of its own.
func FoldLastCells(rows [][]Cell) (folded [][]Cell) {
	last := len(rows[0]) - 1
	room := ScreenWidth - newLayout(rows, asciiWidth).width(last) - cellGap

	for _, row := range rows {
		front := slices.Clone(row[:last])
		for _, line := range WrapWords(row[last].Text, room) {
			folded = append(folded, append(front, Cell{Text: line, Style: row[last].Style}))
			front = make([]Cell, last)
		}
	}

	return folded
}

// TableWidth returns how many columns a table of ASCII text takes.
func TableWidth(rows [][]Cell) int {
	return newLayout(rows, asciiWidth).width(len(rows[0]))
}

func asciiWidth(text string) int { return len(text) }
