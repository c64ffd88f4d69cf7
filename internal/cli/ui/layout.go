package ui

import "slices"

// cellGap is the number of spaces before each cell of a table, and between the cells of a line.
const cellGap = 2

// A layout decides where the cells of a table go.
type layout struct {
	widths  []int            // of each column, without its gap
	measure func(string) int // returns the width of a text
}

// newLayout makes each column as wide as its widest cell. The rows may differ in length.
func newLayout(rows [][]Cell, measure func(string) int) *layout {
	l := &layout{measure: measure}
	for _, row := range rows {
		for i, c := range row {
			if i == len(l.widths) {
				l.widths = append(l.widths, 0)
			}
			l.widths[i] = max(l.widths[i], measure(c.Text))
		}
	}

	return l
}

// width returns the width of the first n columns, with their gaps.
func (l *layout) width(n int) int {
	total := 0
	for _, w := range l.widths[:n] {
		total += cellGap + w
	}
	return total
}

// offset returns how far from the left margin the text of a cell in column i begins.
func (l *layout) offset(i int, c Cell) int {
	offset := l.width(i) + cellGap
	if c.Right {
		offset += max(0, l.widths[i]-l.measure(c.Text))
	}
	return offset
}

// shrink narrows the widest of the first n columns, until these columns fit ScreenWidth.
func (l *layout) shrink(n int) {
	widths := l.widths[:n]
	for l.width(n) > ScreenWidth {
		widest := slices.Index(widths, slices.Max(widths))
		widths[widest]--
	}
}
