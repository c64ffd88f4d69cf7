package syntax

import (
	"fmt"
	"strings"
	"unicode"

	"github.com/drover-lvs/drover/internal/text/charset"
)

// A Position is a line of a file.
type Position struct {
	File string
	Line int
}

// A Statement is one line of a configuration after variables, sequences and conditions are expanded: a keyword, its
// values, and the block that it opens, if any.
type Statement struct {
	At       Position
	Words    []string // the keyword first; quotes are removed, escapes are not resolved
	Text     string   // the text that Words was split from
	Comment  string   // the line's comment, with its # or !; after a !, variables are expanded
	Block    []Statement
	HasBlock bool
	// Conditional is true if an "@ID" condition has selected the line.
	Conditional bool
	// CutByComment is true if the comment begins inside the line's last word, as in a#b.
	CutByComment bool
}

// Keyword returns the statement's first word.
func (s *Statement) Keyword() string { return s.Words[0] }

// Values returns the statement's words after the keyword.
func (s *Statement) Values() []string { return s.Words[1:] }

// Advise returns a warning about the statement that does not keep the file from being used.
func (s *Statement) Advise(reason string) Finding {
	return Finding{At: s.At, Severity: Warning, Keyword: s.Keyword(), Reason: reason, Advice: true}
}

// A Finding is an error, warning or note about a line of the configuration.
type Finding struct {
	At         Position
	Severity   Severity
	Keyword    string // the keyword that the finding is about, or empty
	Reason     string // what is wrong, and what was expected
	Suggestion string // a keyword that was perhaps meant, or empty
	Missing    bool   // an included file is missing: keepalived -t accepts that, but a reload is refused
	Advice     bool   // a warning of Drover's own about a file that works: checks pass, and a reload accepts it
	Misread    bool   // advice about a value that can hardly be meant: "drover config check" fails all the same
	KeepsAll   bool   // advice about a retention: nothing expires until the line is corrected
}

// Severity is how bad a finding is.
type Severity int

const (
	Note    Severity = iota // accepted, and has no effect here; keepalived says nothing of it
	Warning                 // keepalived loads the file and warns
	Error                   // keepalived loads the file without what is wrong, and -t fails
)

// String formats the finding as "FILE:LINE: KEYWORD: REASON". It replaces control characters, so the result is safe to
// print on a terminal.
func (f Finding) String() string {
	text := fmt.Sprintf("%s:%d: ", f.At.File, f.At.Line)
	if f.Keyword != "" {
		text += f.Keyword + ": "
	}

	text += f.Reason
	if f.Suggestion != "" {
		text += fmt.Sprintf(" (did you mean %s?)", f.Suggestion)
	}

	return strings.Map(func(c rune) rune {
		if unicode.IsControl(c) || c == unicode.ReplacementChar {
			return '?'
		}
		return c
	}, charset.Readable(text))
}

// Options configures Read.
type Options struct {
	ID     string              // -i: the lines that begin with @ID are read
	Getenv func(string) string // resolves ${_ENV NAME}; nil: os.Getenv
	Watch  Watcher             // may be nil
	// MaxStatements lowers the limit on the number of statements, unless it is 0.
	MaxStatements int
}
