// Package convert has what the importers and the exporter share: the report, regular expressions as
// globs, and the steps that turn a list of first-match rules into a site. The subpackages read the
// files of HAProxy and nginx.
package convert

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/text/input"
)

// An Outcome says what became of a line. A later outcome in this list overrides an earlier one.
type Outcome string

// The outcomes.
const (
	Ignored    Outcome = "ignored"    // neither clients nor servers can tell whether the line is there
	Translated Outcome = "translated" // a Reason names a small difference
	Refused    Outcome = "refused"    // the result lacks the line's meaning
)

// A Line is one directive of the input, and its outcome.
type Line struct {
	File    string  `json:"file"`
	Line    int     `json:"line"`
	Keyword string  `json:"keyword"` // without the arguments, which may hold passwords
	Outcome Outcome `json:"outcome"`
	Reason  string  `json:"reason,omitempty"`
	Closed  bool    `json:"closed,omitempty"` // the requests that a refused line covers get 403
}

// At returns the line's position.
func (l *Line) At() syntax.Position { return syntax.Position{File: l.File, Line: l.Line} }

// Translate records that the result has the line's meaning.
func (l *Line) Translate() { l.Note("") }

// Note is Translate with a remark on a small difference. A line keeps all its remarks.
func (l *Line) Note(remark string) {
	switch {
	case l.Outcome == Refused:
	case l.Outcome != Translated || l.Reason == "":
		l.Outcome = Translated
		l.Reason = remark
	case !strings.Contains(l.Reason, remark):
		l.Reason += "; " + remark
	}
}

// Ignore records why the line needs no translation.
func (l *Line) Ignore(reason string) {
	if l.Outcome == "" {
		l.Outcome = Ignored
		l.Reason = reason
	}
}

// Refuse records why the line can't be translated. The first reason stays.
func (l *Line) Refuse(format string, args ...any) {
	if l.Outcome != Refused {
		l.Outcome = Refused
		l.Reason = input.Clip(fmt.Sprintf(format, args...))
	}
}

// Close is Refuse for a line whose requests the caller answers with 403.
func (l *Line) Close(format string, args ...any) {
	l.Refuse(format, args...)
	l.Closed = true
}

// A Report lists the lines of a conversion, in the order in which they were read.
type Report struct {
	Lines []*Line
}

// Add appends a line that has no outcome yet.
func (r *Report) Add(at syntax.Position, keyword string) *Line {
	l := &Line{File: at.File, Line: at.Line, Keyword: input.Clip(keyword)}
	r.Lines = append(r.Lines, l)
	return l
}

// At returns the first line at a position, or a new one.
func (r *Report) At(at syntax.Position) *Line {
	if i := slices.IndexFunc(r.Lines, func(l *Line) bool { return l.At() == at }); i >= 0 {
		return r.Lines[i]
	}
	return r.Add(at, "")
}

// Whole reports whether no line was refused.
func (r *Report) Whole() bool {
	return !slices.ContainsFunc(r.Lines, func(l *Line) bool { return l.Outcome == Refused })
}

// Limits of an import.
const (
	MaxInput = 4 << 20 // bytes, with all included files
	MaxRules = 2000    // in one site
)
