package config

import (
	"net/netip"
	"strings"

	"github.com/drover-lvs/drover/internal/config/syntax"
)

// ParseAddress parses an IP address. Like keepalived, it ignores a prefix length, which people often copy from the
// output of ip address.
func ParseAddress(text string) (netip.Addr, bool) {
	host, _, _ := strings.Cut(text, "/")
	a, err := netip.ParseAddr(host)
	return a, err == nil
}

// address parses an IP address, and reports an error if it is invalid. Given a range, it warns and takes the first
// address, as keepalived does.
func (b *Builder) address(s *syntax.Statement, text string) (netip.Addr, bool) {
	a, ok := ParseAddress(text)
	if first, _, isRange := strings.Cut(text, "-"); !ok && isRange {
		if a, ok = ParseAddress(first); ok {
			b.Warn(s.At, s.Keyword(), "%q: expected one IP address: of the range only %s is used", text, a)
		}
	}
	if !ok {
		b.Errorf(s, "%q: expected an IP address", text)
	}
	return a, ok
}

// Multicast reads a multicast address.
func (b *Builder) Multicast(s *syntax.Statement, text string) (netip.Addr, bool) {
	a, ok := ParseAddress(text)
	if !ok || !a.IsMulticast() {
		b.Errorf(s, "%q: expected a multicast address", text)
		return a, false
	}
	return a, true
}

// endpoint parses "ADDRESS [PORT]", starting at word i of the statement.
func (b *Builder) endpoint(s *syntax.Statement, i int) (netip.AddrPort, bool) {
	if len(s.Words) <= i {
		b.Errorf(s, "expected an address, and a port")
		return netip.AddrPort{}, false
	}
	a, ok := b.address(s, s.Words[i])
	if !ok {
		return netip.AddrPort{}, false
	}
	port := 0
	if len(s.Words) > i+1 {
		if port, ok = b.NumberIn(s, s.Words[i+1], 0, 65535); !ok {
			return netip.AddrPort{}, false
		}
	}
	return netip.AddrPortFrom(a, uint16(port)), true
}

// prefix parses "ADDRESS[/LENGTH]". A missing or invalid length means a single host.
func (b *Builder) prefix(s *syntax.Statement, text string) (netip.Prefix, bool) {
	host, length, cut := strings.Cut(text, "/")
	a, err := netip.ParseAddr(host)
	if err != nil {
		b.Errorf(s, "%q: expected an IP address", host)
		return netip.Prefix{}, false
	}
	bits := a.BitLen()
	if cut {
		if n, ok := b.NumberIn(s, length, 0, a.BitLen()); ok {
			bits = n
		}
	}
	return netip.PrefixFrom(a, bits), true
}
