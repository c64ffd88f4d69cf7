package config

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"unicode"

	"github.com/drover-lvs/drover/internal/text/english"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// maxAllowed is the limit for the networks of one virtual server.
const maxAllowed = 4096

var allowRows = []row{
	{"allow", Acted, "Drover's own: only clients in these networks reach the virtual server; lines add up; its VIP needs no_accept", showsMistakes((*builder).readAllow)},
}

// parseAllowed parses an address, or a network such as 192.0.2.0/24. It refuses 192.0.2.1/24, which could mean either.
func parseAllowed(text string) (netip.Prefix, error) {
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

// Exceptions returns the parts of networks that the line seems to exclude, as in "192.0.2.0/24 !192.0.2.9". BIND and pf read it
// so, but here the ! begins a comment.
func (s *Statement) Exceptions(networks []netip.Prefix) (excepted []netip.Prefix) {
	comment, _, _ := strings.Cut(s.Comment, "#")
	for word := range strings.FieldsFuncSeq(comment, func(c rune) bool { return unicode.IsSpace(c) || strings.ContainsRune(`!,;-"'{}()`, c) }) {
		p, err := netip.ParsePrefix(word)
		if err != nil {
			p, err = parseAllowed(word)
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

// Networks returns the valid networks among the values, and an error for the first other one. A line that seems to make an exception has none.
func (s *Statement) Networks() (networks []netip.Prefix, err error) {
	if len(s.Values()) == 0 || s.HasBlock {
		err = errors.New("expected addresses or networks on this line")
	}
	for _, text := range s.Values() {
		p, invalid := parseAllowed(text)
		if err = cmp.Or(err, invalid); invalid == nil {
			networks = append(networks, p)
		}
	}
	if len(s.Exceptions(networks)) > 0 || negatedAddress.MatchString(s.Comment) {
		return nil, errors.New("! makes no exception: list only the networks to allow, or begin the comment with #")
	}
	return networks, err
}

// findLostAllow restricts a virtual server whose allow is misspelt, follows another keyword on its line, or has slipped into an
// inner block. Such words are otherwise ignored, and the service would be open to all.
func (b *builder) findLostAllow(block []Statement, inner bool) {
	for i := range block {
		s := &block[i]
		words := slices.Concat(strings.SplitN(s.Words[0], "=", 2), s.Words[1:])
		last := len(words) - 1
		if inner { // the other words may be a script's arguments
			last = min(last, 1)
		}
		for n, word := range words[:last] {
			if n == 0 && s.Words[0] == "allow" && !inner || !resemblesAllow(strings.ToLower(word)) {
				continue
			}
			if _, err := parseAllowed(words[n+1]); err == nil {
				virtual(b).Restricted, b.steering = true, append(b.steering, s)
				b.errorf(s, "these clients are refused: expected allow at the start of a line of the virtual server")
			}
		}
		b.findLostAllow(s.Block, true)
	}
}

func resemblesAllow(word string) bool {
	return strings.HasPrefix(word, "allow") || len(word) <= len("allowed") && english.TypoDistance(word, "allow") <= 2
}

func (b *builder) readAllow(s *Statement) {
	v := virtual(b)
	v.Restricted = true // also if the line is wrong
	networks, err := s.Networks()
	if err != nil {
		b.errorf(s, "%v", err)
	}
	for _, p := range networks {
		if !slices.Contains(v.Allow, p) && b.hasRoom(s, len(v.Allow), maxAllowed, "networks") {
			v.Allow = append(v.Allow, p)
		}
	}
}

// AllowedAt returns the networks of Allow that have the family of a VIP.
func (v *VirtualServer) AllowedAt(vip netip.Addr) []netip.Prefix {
	return slices.DeleteFunc(slices.Clone(v.Allow), func(p netip.Prefix) bool { return p.Addr().Is4() != vip.Is4() })
}

// finishAllow leaves out each virtual server whose allow lines could not be enforced. On ip_vs, the rules of no_accept do that.
func (b *builder) finishAllow() {
	b.config.VirtualServers = slices.DeleteFunc(b.config.VirtualServers, func(v VirtualServer) bool {
		for _, k := range v.Services {
			if v.Restricted && (k.Addr.Port() == 0 || !b.config.VRRP.Filters(k.Addr.Addr())) {
				b.errorAt(v.At, "allow", "%s is not loaded: it needs a port, and a VIP of a vrrp_instance with no_accept", v.Name)
				b.config.LeftOut = append(b.config.LeftOut, LeftOut{Finding{At: v.At, Severity: Error, Keyword: "allow", Reason: "its allow lines need a port and no_accept"}, v.Name, ""})
				return true
			}
			if len(v.Allow) > 0 && len(v.AllowedAt(k.Addr.Addr())) == 0 {
				b.findings = b.tally.add(b.findings, Finding{At: v.At, Severity: Warning, Keyword: "allow", Advice: true, Reason: k.Addr.String() + " serves nobody: no network has its family"})
			}
		}
		return false
	})
}

// Filters reports whether no_accept is in effect for a VIP while this host has it.
func (v *VRRP) Filters(vip netip.Addr) bool {
	return slices.ContainsFunc(v.Instances, func(in Instance) bool {
		return in.NoAccept && in.Priority != 255 &&
			slices.ContainsFunc(slices.Concat(in.VIPs, in.Excluded), func(a VIP) bool { return a.Prefix.Addr() == vip })
	})
}
