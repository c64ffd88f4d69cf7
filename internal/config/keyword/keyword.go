// Package keyword has the tables by which all configuration files are read and documented. A table lists a block's
// keywords, the values that each takes, and the fields that store them.
//
// Table.Read applies the strict rules of Drover's own files, such as drover.conf. Package parse applies the lenient
// rules of keepalived.conf to the same kind of table.
package keyword

import (
	"errors"
	"slices"

	"github.com/drover-lvs/drover/internal/config/syntax"
)

// A Row defines one keyword of a block whose settings are stored in a T.
type Row[T any] struct {
	Name    string
	Aliases []string // other names of the keyword
	Status  Status
	Values  string // what follows it, as the documentation shows it: FOLDER, SECONDS, { ... }
	Help    string // one sentence without its full stop
	Read    func(*T, *Line) error
	Inner   func() []Entry // lists the keywords of the block that this keyword opens; nil if it opens none
	// Repeats is true if the keyword may be given several times. Any other keyword then gets a warning.
	Repeats bool
}

// Apply reads a single statement by the row, and returns the findings.
func (r *Row[T]) Apply(into *T, s *syntax.Statement) []syntax.Finding {
	l := &Line{statement: s}
	l.err = r.Read(into, l)
	return l.finish()
}

// A Table has the keywords of one kind of block, in the order in which they are documented.
type Table[T any] []Row[T]

// Find returns the first row that has the keyword as its name or alias, or nil if there is none.
func (t Table[T]) Find(keyword string) *Row[T] {
	for i := range t {
		if t[i].Name == keyword || slices.Contains(t[i].Aliases, keyword) {
			return &t[i]
		}
	}

	return nil
}

// Names returns the names and aliases of all rows, in the table's order.
func (t Table[T]) Names() []string {
	var names []string
	for _, r := range t {
		names = append(names, r.Name)
		names = append(names, r.Aliases...)
	}

	return names
}

// Embed returns the keywords of inner as a table for a T. Their values go to the U that at returns.
func Embed[T, U any](inner Table[U], at func(*T) *U) Table[T] {
	table := make(Table[T], len(inner))
	for i := range inner {
		r := &inner[i]
		table[i] = Row[T]{
			Name:    r.Name,
			Aliases: r.Aliases,
			Status:  r.Status,
			Values:  r.Values,
			Help:    r.Help,
			Read:    func(t *T, l *Line) error { return r.Read(at(t), l) },
			Inner:   r.Inner,
			Repeats: r.Repeats,
		}
	}

	return table
}

// An Entry is the documentation of one keyword, and of the keywords in its block.
type Entry struct {
	Name, Values, Help string
	Aliases            []string
	Status             Status
	Inner              []Entry
}

// Entries returns the documentation of the table's keywords.
func (t Table[T]) Entries() []Entry {
	var all []Entry
	for _, r := range t {
		e := Entry{Name: r.Name, Values: r.Values, Help: r.Help, Aliases: r.Aliases, Status: r.Status}
		if r.Inner != nil {
			e.Inner = r.Inner()
		}
		all = append(all, e)
	}

	return all
}

// Read parses the statements of a block and stores their values in into. It returns an error for
// each invalid statement, and still reads the others, until it has more errors than are shown. Its
// warnings are marked as Advice.
func (t Table[T]) Read(into *T, statements []syntax.Statement) []syntax.Finding {
	var lines []*Line
	given := syntax.Given{}
	for i, wrong := 0, 0; i < len(statements) && wrong <= syntax.MaxShown; i++ {
		l := &Line{statement: &statements[i]}
		t.readLine(into, l, given)
		if l.err != nil {
			wrong++
		}
		lines = append(lines, l)
	}

	var findings []syntax.Finding
	for i := range lines {
		findings = append(findings, lines[i].finish()...)
	}

	return findings
}

func (t Table[T]) readLine(into *T, l *Line, given syntax.Given) {
	row := t.Find(l.Keyword())
	if row == nil {
		l.err = errors.New("unknown keyword")
		l.near = syntax.Nearest(l.Keyword(), t.Names())
		return
	}

	if twice := given.Add(l.statement); twice != "" && !row.Repeats {
		l.Warn("%s", twice)
	}

	l.err = row.Read(into, l)
}

// finish returns the line's error, or else its warnings, followed by the findings of its block.
func (l *Line) finish() (findings []syntax.Finding) {
	if l.err != nil {
		wrong := syntax.Finding{
			At:         l.statement.At,
			Severity:   syntax.Error,
			Keyword:    l.Keyword(),
			Reason:     l.err.Error(),
			Suggestion: l.near,
		}

		return append([]syntax.Finding{wrong}, l.findings...)
	}

	for _, check := range l.later {
		check()
	}

	for _, reason := range l.warnings {
		advice := l.statement.Advise(reason)
		advice.KeepsAll = l.keepsAll
		findings = append(findings, advice)
	}

	return append(findings, l.findings...)
}
