// Package keyword parses drover.conf from tables. A table lists a block's keywords, the values that each takes, and the
// fields that store them. The syntax is that of keepalived.conf, with its includes and variables.
package keyword

import (
	"errors"
	"slices"

	"github.com/drover-lvs/drover/internal/config/syntax"
)

// A Row defines one keyword of a block whose settings are stored in a T.
type Row[T any] struct {
	Name   string
	Values string // what follows it, as the documentation shows it: FOLDER, SECONDS, { ... }
	Help   string // one sentence without its full stop
	Read   func(*T, *Line) error
	Inner  func() []Entry // lists the keywords of the block that this keyword opens; nil if it opens none
	// Repeats is true if several lines add up. Any other keyword gets a warning when it is given twice.
	Repeats bool
}

// A Table has the keywords of one kind of block, in the order in which they are documented.
type Table[T any] []Row[T]

// An Entry is the documentation of one keyword, and of the keywords in its block.
type Entry struct {
	Name, Values, Help string
	Inner              []Entry
}

// Entries returns the documentation of the table's keywords.
func (t Table[T]) Entries() []Entry {
	var all []Entry
	for _, r := range t {
		e := Entry{Name: r.Name, Values: r.Values, Help: r.Help}
		if r.Inner != nil {
			e.Inner = r.Inner()
		}
		all = append(all, e)
	}
	return all
}

// Read parses the statements of a block and stores their values in into. It returns an error for each invalid statement,
// and still reads the others, until it has more errors than are shown. Its warnings are marked as Advice.
func (t Table[T]) Read(into *T, statements []syntax.Statement) []syntax.Finding {
	var lines []*Line
	given := syntax.Given{}
	for i, wrong := 0, 0; i < len(statements) && wrong <= syntax.MaxShown; i++ {
		l := &Line{statement: &statements[i]}
		if t.readLine(into, l, given); l.err != nil {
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
	at := slices.IndexFunc(t, func(r Row[T]) bool { return r.Name == l.Keyword() })
	if at < 0 {
		l.err, l.near = errors.New("unknown keyword"), t.nearest(l.Keyword())
		return
	}
	if twice := given.Add(l.statement); twice != "" && !t[at].Repeats {
		l.Warn("%s", twice)
	}
	l.err = t[at].Read(into, l)
}

// finish returns the line's error, or else its warnings, followed by the findings of its block.
func (l *Line) finish() (findings []syntax.Finding) {
	if l.err != nil {
		wrong := syntax.Finding{At: l.statement.At, Severity: syntax.Error, Keyword: l.Keyword(), Reason: l.err.Error(), Suggestion: l.near}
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

func (t Table[T]) nearest(word string) string {
	var names []string
	for _, r := range t {
		names = append(names, r.Name)
	}
	return syntax.Nearest(word, names)
}
