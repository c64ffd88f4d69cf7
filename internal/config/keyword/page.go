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

// Examples has the Markdown that a page of keywords shows between a heading and its table, by the heading's text.
type Examples map[string]string

// ParseExamples returns the text below each heading of a Markdown page, up to the next heading or table.
func ParseExamples(page string) Examples {
	examples := Examples{}
	heading := ""
	fenced := false

	for line := range strings.Lines(page) {
		if strings.HasPrefix(line, "```") {
			fenced = !fenced
		}

		switch {
		case !fenced && strings.HasPrefix(line, "#"):
			heading = strings.Trim(line, "# \n")
		case !fenced && strings.HasPrefix(line, "|"):
			heading = ""
		case heading != "":
			examples[heading] += line
		}
	}

	return examples
}

// Write writes a blank line and the example for a heading. It writes nothing if the heading has no example.
func (e Examples) Write(out io.Writer, heading string) {
	if text := strings.TrimSpace(e[heading]); text != "" {
		fmt.Fprintf(out, "\n%s\n", text)
	}
}

// WriteEntries writes the keywords of a block, and of the blocks in it, as Markdown tables. Each inner block gets a
// heading and its example.
func WriteEntries(out io.Writer, block string, entries []Entry, examples Examples) {
	fmt.Fprint(out, "\n| keyword | what it says |\n|---|---|\n")
	for _, e := range entries {
		fmt.Fprintf(out, "| `%s` | %s |\n",
			strings.ReplaceAll(strings.TrimSpace(e.Name+" "+e.Values), "|", "\\|"), e.Help)
	}

	for _, e := range entries {
		if e.Inner != nil {
			heading := e.Name + " in " + block
			fmt.Fprintf(out, "\n### %s\n", heading)
			examples.Write(out, heading)
			WriteEntries(out, e.Name, e.Inner, examples)
		}
	}
}
