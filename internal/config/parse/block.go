package parse

import (
	"slices"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/syntax"
)

// builderOf is a *T that is a Builder.
type builderOf[T any] interface {
	*T
	Builder
}

// Lines reads statements by a table. name is what messages call their block, and is empty for the top level.
func Lines[T any, B builderOf[T]](b B, name string, table keyword.Table[T], statements []syntax.Statement) {
	readLines(b, name, table, statements, syntax.Given{})
}

// Block reads the block of s, as Lines does. A missing block is an error.
func Block[T any, B builderOf[T]](b B, name string, table keyword.Table[T], s *syntax.Statement) {
	if b.parser().requireBlock(s) {
		Lines(b, name, table, s.Block)
	}
}

// MergedBlock is Block for blocks that add up, so a keyword in two blocks with the same name is given twice.
func MergedBlock[T any, B builderOf[T]](b B, name string, table keyword.Table[T], s *syntax.Statement) {
	p := b.parser()
	if !p.requireBlock(s) {
		return
	}

	if p.merged == nil {
		p.merged = map[string]syntax.Given{}
	}
	if p.merged[name] == nil {
		p.merged[name] = syntax.Given{}
	}

	readLines(b, name, table, s.Block, p.merged[name])
}

// BlockOrEmpty is Block for a statement that still counts without its brace, such as real_server. The block is then
// empty. The error says so, because keepalived takes the following lines as the block's content.
func BlockOrEmpty[T any, B builderOf[T]](b B, name string, table keyword.Table[T], s *syntax.Statement) {
	b.parser().reportMissingBrace(s)
	Lines(b, name, table, s.Block)
}

// List calls read with each line of a block that has no keywords, such as virtual_ipaddress.
func List[B Builder](b B, s *syntax.Statement, read func(B, *syntax.Statement)) {
	p := b.parser()
	p.reportMissingBrace(s)

	for i := 0; i < len(s.Block) && p.Err() == nil; i++ {
		read(b, &s.Block[i])
	}
}

func readLines[T any, B builderOf[T]](b B, name string, table keyword.Table[T], lines []syntax.Statement, given syntax.Given) {
	p := b.parser()
	for i := 0; i < len(lines) && p.Err() == nil; i++ {
		s := &lines[i]
		row := table.Find(s.Keyword())
		if row == nil {
			p.reportUnknown(s, name, table.Names())
			continue
		}

		if !row.Repeats {
			if reason := given.Add(s); reason != "" {
				p.Add(s.Advise(reason))
			}
		}

		switch row.Status {
		case keyword.Noted:
			p.Note(s, row.Help)
		case keyword.Refused:
			p.Errorf(s, "%s", row.Help)
		}

		for _, finding := range row.Apply(b, s) {
			p.Add(finding)
		}
	}
}

func (p *Parser) reportUnknown(s *syntax.Statement, block string, keywords []string) {
	suggestion := ""
	if p.Errors() < syntax.MaxShown {
		slices.Sort(keywords) // Of two keywords that are equally close, the first in the alphabet is suggested.
		suggestion = syntax.Nearest(s.Keyword(), keywords)
	}

	where := ""
	if block != "" {
		where = " in " + block
	}

	p.report(s, syntax.Error, "unknown keyword"+where, suggestion)
	if p.OnUnknown != nil {
		p.OnUnknown(s, where, suggestion)
	}
}

func (p *Parser) requireBlock(s *syntax.Statement) bool {
	if !s.HasBlock {
		p.Errorf(s, "expected a block { ... }")
	}

	return s.HasBlock
}

func (p *Parser) reportMissingBrace(s *syntax.Statement) {
	if !s.HasBlock {
		p.Errorf(s, "expected { after it: Drover takes the block as empty, keepalived takes the following lines as its content")
	}
}
