package discoverconf

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/text/charset"
	"github.com/drover-lvs/drover/internal/text/english"
)

// leaveOut reports a wrong entry of a list, and names it in the director's status. The list's other
// entries stay in force.
func (b *builder) leaveOut(s *syntax.Statement, format string, args ...any) {
	b.Errorf(s, format, args...)
	b.badEntries++

	reason := fmt.Sprintf("discover %s: %s: %s", b.discover.Name, s.Keyword(), fmt.Sprintf(format, args...))
	finding := syntax.Finding{At: s.At, Severity: syntax.Error, Keyword: s.Keyword(), Reason: charset.Readable(reason)}
	b.LeftOut = append(b.LeftOut, parse.LeftOut{Finding: finding})
}

// mistakes returns the number of errors so far, without the entries that are left out.
func (b *builder) mistakes() int { return b.Errors() - b.badEntries }

// lostDigit reports whether a network's length looks cut short, as in 192.0.2.0/2. It would admit a
// large part of the Internet.
func lostDigit(p netip.Prefix) bool {
	shortest := 16
	if p.Addr().Is4() {
		shortest = 8
	}
	return p != p.Masked() && p.Bits() < shortest
}

var sourceKeywords = []string{"file", "url", "dns", "zookeeper", "kubernetes", "consul"}

// misspeltSource returns the source that a line of the block seems to mean, or "". Such a block
// must not follow the agents.
func misspeltSource(block []syntax.Statement) string {
	for i := range block {
		resembles := func(kind string) bool { return english.TypoDistance(block[i].Keyword(), kind) <= 2 }
		if j := slices.IndexFunc(sourceKeywords, resembles); j >= 0 {
			return sourceKeywords[j]
		}
	}

	return ""
}
