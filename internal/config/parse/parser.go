// Package parse reads the blocks and values of keepalived.conf by keyword tables, as leniently as keepalived does: a
// mistake is reported, and the rest of its block still counts. The package knows no keyword itself.
package parse

import (
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/text/english"
)

// A Parser collects what there is to say about the lines of one file. Its methods parse values, and report the values
// that are invalid. The zero value is ready to use.
type Parser struct {
	syntax.Report
	LeftOut    []LeftOut
	NewEffects NewEffects // see Since

	// OnUnknown, if it is set, is called after an unknown keyword is reported. where is
	// " in BLOCK", or empty at the top level.
	OnUnknown func(s *syntax.Statement, where, suggestion string)

	merged map[string]syntax.Given // by the block's name: see MergedBlock
}

// A Builder is what a table's rows store their values in. It is any type that embeds a Parser.
type Builder interface{ parser() *Parser }

func (p *Parser) parser() *Parser { return p }

// Note reports a note about a statement.
func (p *Parser) Note(s *syntax.Statement, reason string) { p.report(s, syntax.Note, reason, "") }

// ErrorNear reports an invalid value, and suggests the first of the choices that is closest to it, within two typos.
func (p *Parser) ErrorNear(s *syntax.Statement, reason, value string, choices []string) {
	suggestion := ""
	distance := 3
	for _, choice := range choices {
		if d := english.TypoDistance(value, choice); d < distance {
			suggestion = choice
			distance = d
		}
	}

	p.report(s, syntax.Error, reason, suggestion)
}

func (p *Parser) report(s *syntax.Statement, severity syntax.Severity, reason, suggestion string) {
	p.Add(syntax.Finding{At: s.At, Severity: severity, Keyword: s.Keyword(), Reason: reason, Suggestion: suggestion})
}
