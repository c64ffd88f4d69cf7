package config

import (
	"slices"

	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/text/charset"
)

// showErrors returns a readFunc for a line or block whose errors show in the status, such as allow,
// bgp or client_check. A director starts despite errors, so the status must say that such a block
// is not in force as it is written.
func showErrors(read readFunc) readFunc {
	return func(b *Builder, s *syntax.Statement) {
		b.inStatus = append(b.inStatus, s)
		read(b, s)
	}
}

// leaveOutMistakes adds the first error of each such block to Config.LeftOut. Later ones often follow from it.
func (b *Builder) leaveOutMistakes() {
	if b.Errors() == 0 {
		return
	}

	for _, block := range b.inStatus {
		lines := map[syntax.Position]bool{}
		addLines(lines, block)

		i := slices.IndexFunc(b.Findings, func(f syntax.Finding) bool {
			return f.Severity == syntax.Error && lines[f.At]
		})
		if i < 0 || slices.ContainsFunc(b.LeftOut, func(l parse.LeftOut) bool { return l.At == b.Findings[i].At }) {
			continue
		}

		f := b.Findings[i]
		if f.At != block.At {
			f.Reason = f.Keyword + ": " + f.Reason
		}

		head := block.Words
		if block.Keyword() == "client_check" { // its URL may hold a password
			head = head[:1]
		}

		f.Reason = charset.Readable(joined(head) + ": " + f.Reason)
		b.LeftOut = append(b.LeftOut, parse.LeftOut{Finding: f})
	}
}

func addLines(lines map[syntax.Position]bool, s *syntax.Statement) {
	lines[s.At] = true
	for i := range s.Block {
		addLines(lines, &s.Block[i])
	}
}
