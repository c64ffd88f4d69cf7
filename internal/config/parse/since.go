package parse

import "github.com/drover-lvs/drover/internal/config/syntax"

// A NewEffect is a line that did nothing in older releases, or something else. An upgrade changes what the file does.
type NewEffect struct {
	At      syntax.Position
	Keyword string
	Release string // the first release with this effect, such as "0.4.0"
	Effect  string // what it does since then: one sentence, without a capital or a full stop
}

// NewEffects is a list of lines that act differently after an upgrade.
type NewEffects []NewEffect

// Add appends a line that has the given effect from a release on.
func (list *NewEffects) Add(release string, at syntax.Position, keyword, effect string) {
	*list = append(*list, NewEffect{At: at, Keyword: keyword, Release: release, Effect: effect})
}

// Since marks a row's keywords as acting from the given release on. See NewEffect.
func Since[B Builder](release, effect string, read func(B, *syntax.Statement)) func(B, *syntax.Statement) {
	return func(b B, s *syntax.Statement) {
		read(b, s)
		b.parser().NewEffects.Add(release, s.At, s.Keyword(), effect)
	}
}
