package config

import "github.com/drover-lvs/drover/internal/config/syntax"

// Building is a *Builder, or a part's own builder that embeds one.
type Building interface{ builder() *Builder }

func (b *Builder) builder() *Builder { return b }

// A Table has the keywords of one kind of block of a part, in the order of the documentation.
type Table[B Building] struct {
	Name   string // for messages and the documentation
	Rows   []Row[B]
	Once   string // the keywords that get a warning when they are given twice, separated by spaces
	Merged bool   // several such blocks add up to one
}

// AnyTable is a *Table of any part.
type AnyTable interface{ listed() *blockKind }

// A Row defines one keyword of a Table.
type Row[B Building] struct {
	keyword, help string
	read          func(B, *syntax.Statement)
}

// NewRow returns the Row of a keyword. help is its remark in the documentation.
func NewRow[B Building](keyword, help string, read func(B, *syntax.Statement)) Row[B] {
	return Row[B]{keyword, help, read}
}

// Read reads the block of s. A missing block is an error.
func (t *Table[B]) Read(b B, s *syntax.Statement) { opens(t.bind(b))(b.builder(), s) }

// ReadNamed is Read for a block with a name. Its error says what keepalived does without the brace.
func (t *Table[B]) ReadNamed(b B, s *syntax.Statement) { b.builder().enter(t.bind(b), s) }

// ReadOptional reads the block of s, if it has one.
func (t *Table[B]) ReadOptional(b B, s *syntax.Statement) { b.builder().walk(t.bind(b), s.Block) }

func (t *Table[B]) listed() *blockKind { return t.bind(*new(B)) }

func (t *Table[B]) bind(b B) *blockKind {
	kind := &blockKind{name: t.Name, single: t.Once, merged: t.Merged}
	for _, r := range t.Rows {
		kind.rows = append(kind.rows, row{r.keyword, Acted, r.help, func(_ *Builder, s *syntax.Statement) { r.read(b, s) }})
	}
	return kind
}
