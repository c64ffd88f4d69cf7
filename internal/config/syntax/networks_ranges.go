package syntax

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/text/lazy"
)

var (
	// wildcardAddress matches 192.0.2.* and 2001:db8:*.
	wildcardAddress = lazy.Compile(`(\d+\.){1,3}\*(\.\*)*|([[:xdigit:]]{1,4}:){1,7}:?\*(:\*)*`)
	// addressRange matches 192.0.2.7-192.0.2.9, also with blanks, and 192.0.2.7-9.
	addressRange = lazy.Compile(`[[:xdigit:].:]+(\s*-\s*[[:xdigit:]]*[.:][[:xdigit:].:]+|-[[:xdigit:]]+\b)`)
)

// spellAsNetworks replaces the wildcards and ranges in a comment with the networks that they cover. listed has the
// networks before the comment.
func spellAsNetworks(comment string, listed []netip.Prefix) string {
	comment = wildcardAddress.ReplaceAllStringFunc(comment, spellWildcard)

	return addressRange.ReplaceAllStringFunc(comment, func(text string) string {
		first, last, ok := parseRange(text)
		if !ok {
			return text
		}

		// "192.0.2.0/24 ! 192.0.2.1-192.0.2.254" only explains the network.
		hasTheseHosts := func(n netip.Prefix) bool { return n.Addr() == first.Prev() && lastOf(n) == last.Next() }
		if strings.HasPrefix(comment, "! ") && slices.ContainsFunc(listed, hasTheseHosts) {
			return ""
		}

		return spellRange(first, last)
	})
}

func spellWildcard(text string) string {
	fixed := strings.TrimRight(text, ".:*")
	if strings.Contains(text, ":") {
		groups := strings.Count(fixed, ":") + 1
		return fmt.Sprintf("%s::/%d", fixed, 16*groups)
	}

	bytes := strings.Count(fixed, ".") + 1
	return fmt.Sprintf("%s%s/%d", fixed, strings.Repeat(".0", 4-bytes), 8*bytes)
}

// parseRange parses FIRST-LAST, where LAST may be only the last part of an address.
func parseRange(text string) (first, last netip.Addr, ok bool) {
	from, to, _ := strings.Cut(text, "-")
	if !strings.ContainsAny(to, ".:") {
		to = from[:strings.LastIndexAny(from, ".:")+1] + to
	}

	first, _ = netip.ParseAddr(strings.TrimSpace(from))
	last, _ = netip.ParseAddr(strings.TrimSpace(to))
	sameFamily := first.IsValid() && first.BitLen() == last.BitLen()

	return first, last, sameFamily && !last.Less(first)
}

// spellRange returns the fewest networks that cover a range, with blanks between them.
func spellRange(first, last netip.Addr) string {
	var networks []string
	for first.IsValid() && !last.Less(first) {
		p := netip.PrefixFrom(first, 0)
		for p != p.Masked() || last.Less(lastOf(p)) {
			p = netip.PrefixFrom(first, p.Bits()+1)
		}

		networks = append(networks, p.String())
		first = lastOf(p).Next()
	}

	return strings.Join(networks, " ")
}

// lastOf returns the highest address of a network.
func lastOf(p netip.Prefix) netip.Addr {
	bytes := p.Addr().AsSlice()
	for bit := p.Bits(); bit < p.Addr().BitLen(); bit++ {
		bytes[bit/8] |= 0x80 >> (bit % 8)
	}

	last, _ := netip.AddrFromSlice(bytes)
	return last
}
