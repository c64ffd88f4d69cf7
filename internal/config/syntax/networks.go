package syntax

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"unicode"

	"github.com/drover-lvs/drover/internal/text/lazy"
)

// ParseNetwork parses an address, or a network such as 192.0.2.0/24. It refuses 192.0.2.1/24, which could mean either.
func ParseNetwork(text string) (netip.Prefix, error) {
	p, err := netip.ParsePrefix(text)
	if a, notAddress := netip.ParseAddr(text); notAddress == nil && a.Zone() == "" {
		p, err = a.Prefix(a.BitLen())
	}

	switch {
	case err != nil || p.Addr().Is4In6():
		return netip.Prefix{}, fmt.Errorf("expected an address, or a network such as 192.0.2.0/24, not %q", text)
	case IsNetmask(p):
		return netip.Prefix{}, fmt.Errorf("expected a network such as 192.0.2.0/24, not the netmask %s", text)
	case p != p.Masked():
		return netip.Prefix{}, fmt.Errorf("expected %v or %v, not %q", p.Addr(), p.Masked(), text)
	}

	return p, nil
}

// IsNetmask reports whether p is one IPv4 address that begins with 255. No host has such an address.
func IsNetmask(p netip.Prefix) bool {
	return p.IsSingleIP() && p.Addr().Is4() && p.Addr().As4()[0] == 255
}

// Exceptions returns the parts of networks that the line seems to exclude, as in
// "192.0.2.0/24 !192.0.2.9". BIND and pf read it so, but here the ! begins a comment.
func (s *Statement) Exceptions(networks []netip.Prefix) (excepted []netip.Prefix) {
	comment, _, _ := strings.Cut(s.Comment, "#")
	comment = spellAsNetworks(comment, networks)

	for word := range strings.FieldsFuncSeq(comment, func(c rune) bool { return unicode.IsSpace(c) || strings.ContainsRune(`!,;-"'{}()`, c) }) {
		p, err := netip.ParsePrefix(word)
		if err != nil {
			p, err = ParseNetwork(word)
		}
		if err != nil && strings.HasPrefix(comment, "! ") { // a sentence
			return nil
		} else if err != nil {
			break
		}

		if slices.ContainsFunc(networks, func(n netip.Prefix) bool { return n.Bits() < p.Bits() && n.Overlaps(p) }) {
			excepted = append(excepted, p.Masked())
		}
	}

	return excepted
}

// negatedAddress matches a comment such as "!192.0.2.*", whatever network it means.
var negatedAddress = lazy.Compile(`^![^ \t#\pL]*(\d+\.\d|[[:xdigit:]]{4}:)`)

// NegatesAddress reports whether the line's comment looks like an exception, even one that Exceptions can't read.
func (s *Statement) NegatesAddress() bool { return negatedAddress.MatchString(s.Comment) }

// Networks returns the valid networks among the values, and an error for the first other one. A
// line that seems to make an exception has none.
func (s *Statement) Networks() (networks []netip.Prefix, err error) {
	if len(s.Values()) == 0 || s.HasBlock {
		err = errors.New("expected addresses or networks on this line")
	}

	for _, text := range s.Values() {
		p, invalid := ParseNetwork(text)
		err = cmp.Or(err, invalid)
		if invalid == nil {
			networks = append(networks, p)
		}
	}

	if len(s.Exceptions(networks)) > 0 || s.NegatesAddress() {
		return nil, errors.New("! makes no exception: list only the networks to allow, or begin the comment with #")
	}

	return networks, err
}
