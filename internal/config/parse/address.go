package parse

import (
	"net/netip"
	"strings"

	"github.com/drover-lvs/drover/internal/config/syntax"
)

// Addr parses an IP address. Like keepalived, it ignores a prefix length, which people often copy from the
// output of ip address.
func Addr(text string) (netip.Addr, bool) {
	host, _, _ := strings.Cut(text, "/")
	a, err := netip.ParseAddr(host)
	return a, err == nil
}

// Address parses an IP address, and reports an error if it is invalid. Given a range, it warns and takes the first
// address, as keepalived does.
func (p *Parser) Address(s *syntax.Statement, text string) (netip.Addr, bool) {
	a, ok := Addr(text)
	if first, _, isRange := strings.Cut(text, "-"); !ok && isRange {
		a, ok = Addr(first)
		if ok {
			p.Warn(s.At, s.Keyword(), "%q: expected one IP address: of the range only %s is used", text, a)
		}
	}

	if !ok {
		p.Errorf(s, "%q: expected an IP address", text)
	}

	return a, ok
}

// Multicast reads a multicast address.
func (p *Parser) Multicast(s *syntax.Statement, text string) (netip.Addr, bool) {
	a, ok := Addr(text)
	if !ok || !a.IsMulticast() {
		p.Errorf(s, "%q: expected a multicast address", text)
		return a, false
	}
	return a, true
}

// MaxInterfaceName is the maximum length of an interface name (IFNAMSIZ - 1, linux/if.h).
const MaxInterfaceName = 15

// IsInterfaceName reports whether a word can be the name of an interface.
func IsInterfaceName(word string) bool {
	return len(word) <= MaxInterfaceName && !strings.ContainsAny(word, "/:")
}
