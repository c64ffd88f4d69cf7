package config

import (
	"slices"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/text/charset"
)

// showsMistakes returns a readFunc for a block that steers clients. A director starts despite errors, so the status must say
// that such a block is not in force as it is written.
func showsMistakes(read readFunc) readFunc {
	return func(b *builder, s *syntax.Statement) {
		b.steering = append(b.steering, s)
		read(b, s)
	}
}

// leaveOutMistakes adds the first error of each such block to Config.LeftOut. Later ones often follow from it.
func (b *builder) leaveOutMistakes() {
	if b.Errors() == 0 {
		return
	}
	for _, block := range b.steering {
		lines := map[syntax.Position]bool{}
		addLines(lines, block)
		i := slices.IndexFunc(b.Findings, func(f syntax.Finding) bool { return f.Severity == syntax.Error && lines[f.At] })
		if i < 0 || slices.ContainsFunc(b.config.LeftOut, func(l LeftOut) bool { return l.At == b.Findings[i].At }) {
			continue
		}
		f := b.Findings[i]
		if f.At != block.At {
			f.Reason = f.Keyword + ": " + f.Reason
		}
		f.Reason = charset.Readable(joined(block.Words) + ": " + f.Reason)
		b.config.LeftOut = append(b.config.LeftOut, LeftOut{Finding: f})
	}
}

func addLines(lines map[syntax.Position]bool, s *syntax.Statement) {
	lines[s.At] = true
	for i := range s.Block {
		addLines(lines, &s.Block[i])
	}
}
