package keyword

import (
	"fmt"
	"io"
	"strings"
)

// A Section is the documentation of one kind of block.
type Section struct {
	Title   string
	Entries []Entry
}

// Section returns the documentation of the table's keywords under a title.
func (t Table[T]) Section(title string) Section { return Section{Title: title, Entries: t.Entries()} }

// WriteEntries writes the keywords of a block, and of the blocks in it, as Markdown tables.
func WriteEntries(out io.Writer, block string, entries []Entry) {
	fmt.Fprint(out, "\n| keyword | what it says |\n|---|---|\n")
	for _, e := range entries {
		fmt.Fprintf(out, "| `%s` | %s |\n",
			strings.ReplaceAll(strings.TrimSpace(e.Name+" "+e.Values), "|", "\\|"), e.Help)
	}

	for _, e := range entries {
		if e.Inner != nil {
			fmt.Fprintf(out, "\n### %s in %s\n", e.Name, block)
			WriteEntries(out, e.Name, e.Inner)
		}
	}
}
