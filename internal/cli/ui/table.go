package ui

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/drover-lvs/drover/internal/cli/human"
)

// Cell is one field of a table.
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

func NumberCell(n uint64) Cell { return Cell{Text: human.Number(n), Right: true} }

// Table prints rows in aligned columns, indented by two spaces. Colour codes don't count towards the widths.
func (p *Printer) Table(rows [][]Cell) error {
	var widths []int
	for _, row := range rows {
		for i, c := range row {
			if i == len(widths) {
				widths = append(widths, 0)
			}
			widths[i] = max(widths[i], utf8.RuneCountInString(c.Text))
		}
	}

	for _, row := range rows {
		for len(row) > 0 && row[len(row)-1].Text == "" { // or the line would end with blanks
			row = row[:len(row)-1]
		}

		var line strings.Builder
		for i, c := range row {
			pad := strings.Repeat(" ", widths[i]-utf8.RuneCountInString(c.Text))
			line.WriteString("  ")

			if c.Right {
				line.WriteString(pad)
			}

			line.WriteString(p.Styled(c.Style, c.Text))
			if !c.Right && i < len(row)-1 {
				line.WriteString(pad)
			}
		}

		if err := p.Printf("%s\n", strings.TrimRight(line.String(), " ")); err != nil {
			return err
		}
	}

	return nil
}

// TableWithNotes writes a table with a wrapped note below each row that has one.
func (p *Printer) TableWithNotes(rows [][]Cell, notes []string) error {
	var table strings.Builder
	aside := *p
	aside.Out = &table

	err := aside.Table(rows)
	for i, line := range slices.Collect(strings.Lines(table.String())) {
		if err == nil {
			err = p.Printf("%s", line)
		}
		if err == nil && notes[i] != "" {
			err = p.Paragraph(Faint, "      "+notes[i], "")
		}
	}

	return err
}

// Table prints rows, of which the first is the heading. notes is the number of trailing columns
// that hold remarks. A remark that does not fit on its row's line goes below the row.
func (out *Screen) Table(rows [][]Cell, notes int) {
	widths := out.widths(rows, len(rows[0])-notes)
	for n, row := range rows {
		column := 2
		for i, w := range widths {
			pad := 0
			if row[i].Right {
				pad = max(0, w-Width(row[i].Text))
			}
			out.Put(row[i], column+pad, 4)
			column += w + 2
		}

		for _, note := range row[len(widths):] {
			if at := max(column, out.column+2); n > 0 || out.Fits(at, note.Text) {
				out.Put(note, at, 4)
			}
		}

		out.EndLine()
	}
}

// widths returns the width of each column, narrowing the widest until all fit the screen. A cell
// may then be wider than its column; as in df, the rest of its row continues on the next line.
func (out *Screen) widths(rows [][]Cell, columns int) []int {
	widths := make([]int, columns)
	total := 0
	for i := range widths {
		for _, row := range rows {
			widths[i] = max(widths[i], Width(row[i].Text))
		}
		total += 2 + widths[i]
	}

	for ; !out.Fits(total, ""); total-- {
		widths[slices.Index(widths, slices.Max(widths))]--
	}

	return widths
}

// FoldLastCells makes a table fit ScreenWidth: a long last cell continues in rows of its own.
func FoldLastCells(rows [][]Cell) (folded [][]Cell) {
	last := len(rows[0]) - 1
	room := ScreenWidth - 2
	for column := range last {
		width := 0
		for _, row := range rows {
			width = max(width, len(row[column].Text))
		}
		room -= width + 2
	}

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
func TableWidth(rows [][]Cell) (width int) {
	for column := range rows[0] {
		widest := 0
		for _, row := range rows {
			widest = max(widest, len(row[column].Text))
		}
		width += 2 + widest
	}

	return width
}
