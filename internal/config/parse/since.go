package parse

import "github.com/drover-lvs/drover/internal/config/syntax"

// A NewEffect is a line whose keyword did nothing in older releases. An upgrade from one of them changes what the file does.
type NewEffect struct {
	At      syntax.Position
	Keyword string
	Release string // the first in which the keyword acts, such as "0.4.0"
	Effect  string // what it does since then: one sentence, without a capital or a full stop
}

// Since marks a row's keywords as acting from the given release on. See NewEffect.
func Since[B Builder](release, effect string, read func(B, *syntax.Statement)) func(B, *syntax.Statement) {
	return func(b B, s *syntax.Statement) {
		read(b, s)

		p := b.parser()
		p.NewEffects = append(p.NewEffects, NewEffect{At: s.At, Keyword: s.Keyword(), Release: release, Effect: effect})
	}
}
