package parse

import (
	"fmt"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/text/charset"
	"github.com/drover-lvs/drover/internal/text/input"
)

// A LeftOut is a real server, virtual server, health check or tracker that can never work, or an
// error in an allow line or in a bgp, client_check, dns_zone or discover block. It is skipped, and
// the rest of the file is used.
type LeftOut struct {
	syntax.Finding
	VirtualServer, RealServer string // their names in the model; both are empty for the other kinds
}

// Ignore adds a tracker, a health check or an address that has no effect to LeftOut. The status must name it: nothing
// else would show that it is missing.
func (p *Parser) Ignore(at syntax.Position, keyword, format string, args ...any) {
	reason := charset.Readable(input.Clip(keyword + " " + fmt.Sprintf(format, args...)))
	p.LeftOut = append(p.LeftOut, LeftOut{Finding: syntax.Finding{
		At:       at,
		Severity: syntax.Warning,
		Keyword:  keyword,
		Reason:   reason,
	}})
}
