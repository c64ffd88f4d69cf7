package config

import (
	"net/netip"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/lvs"
)

// maxGroup is the maximum number of services that a virtual_server_group may expand to.
const maxGroup = 65536

// A Group is a virtual_server_group as it is written.
type Group struct {
	Name  string
	Lines []GroupLine
}

// A GroupLine is one line of a virtual_server_group: an address, a range of addresses, or a firewall mark.
type GroupLine struct {
	First, Last netip.Addr
	Port        uint16
	Mark        uint32
	Family      lvs.Family // 0: a mark without a family
}

// A group is a virtual_server_group expanded to service keys, which have no protocol yet.
type group struct {
	Group
	at   syntax.Position
	keys []lvs.ServiceKey
}

func (b *Builder) readGroup(s *syntax.Statement) {
	name := b.Text(s)
	if name == "" {
		return
	}

	if _, ok := b.groups[name]; ok {
		b.Errorf(s, "%s: a group with this name already exists", name)
		return
	}

	g := &group{Group: Group{Name: name}, at: s.At}
	b.groups[name] = g

	for i := range s.Block {
		b.groupEntry(g, &s.Block[i])
	}

	switch {
	case len(g.keys) == 0:
		b.Errorf(s, "%s has no entries: it is ignored", name)
		delete(b.groups, name)
	case g.ambiguous():
		b.Errorf(s, "%s has addresses of both families, and a fwmark without inet or inet6: it is ignored", name)
		delete(b.groups, name)
	default:
		b.Config.Groups = append(b.Config.Groups, g.Group)
	}
}

// ambiguous reports whether the group has both address families and a firewall mark without one, whose family then
// can't be inferred.
func (g *group) ambiguous() bool {
	families := map[lvs.Family]bool{}
	for _, key := range g.keys {
		families[key.Family] = true
	}
	return families[lvs.IPv4] && families[lvs.IPv6] && families[0]
}

// groupEntry reads "ADDRESS [PORT]", "A.B.C.D-E [PORT]", "ADDRESS-ADDRESS [PORT]", "PREFIX [PORT]"
// or "fwmark N [inet|inet6]".
func (b *Builder) groupEntry(g *group, s *syntax.Statement) {
	if s.Keyword() == "fwmark" {
		b.groupMark(g, s)
		return
	}

	port := 0
	if len(s.Words) > 1 {
		var ok bool
		port, ok = b.NumberIn(s, s.Words[1], 0, 65535)
		if !ok {
			return
		}
	}

	first, last, ok := addressRange(s.Words[0])
	if !ok {
		b.Errorf(s, "%q: expected an address, a range of addresses, a prefix, or fwmark N", s.Words[0])
		return
	}

	g.Lines = append(g.Lines, GroupLine{First: first, Last: last, Port: uint16(port), Family: lvs.FamilyOf(first)})

	for a := first; ; a = a.Next() {
		if len(g.keys) == maxGroup {
			b.Errorf(s, "expected at most %d services in one group", maxGroup)
			return
		}

		g.keys = append(g.keys, lvs.ServiceKey{Addr: netip.AddrPortFrom(a, uint16(port)), Family: lvs.FamilyOf(a)})
		if a == last {
			return
		}
	}
}

func (b *Builder) groupMark(g *group, s *syntax.Statement) {
	mark, err := strconv.ParseUint(b.Text(s), 0, 32)
	if err != nil || mark == 0 {
		b.Errorf(s, "expected a firewall mark from 1 to 4294967295")
		return
	}

	key := lvs.ServiceKey{Mark: uint32(mark)}
	if len(s.Words) > 2 {
		switch s.Words[2] {
		case "inet":
			key.Family = lvs.IPv4
		case "inet6":
			key.Family = lvs.IPv6
		default:
			b.Errorf(s, "%q: expected inet or inet6", s.Words[2])
			return
		}
	}

	g.keys = append(g.keys, key)
	g.Lines = append(g.Lines, GroupLine{Mark: key.Mark, Family: key.Family})
}

// addressRange parses an address, a range or a prefix, and returns its first and last address.
func addressRange(text string) (first, last netip.Addr, ok bool) {
	if from, to, found := strings.Cut(text, "-"); found {
		first, err := netip.ParseAddr(from)
		if err != nil {
			return first, last, false
		}

		if last, err = netip.ParseAddr(to); err != nil {
			last, ok = withLastPart(first, to)
			if !ok {
				return first, last, false
			}
		}

		return first, last, first.Is4() == last.Is4() && first.Less(last)
	}

	if prefix, err := netip.ParsePrefix(text); err == nil { // the host's bits must be clear
		return prefix.Addr(), lastOf(prefix), prefix == prefix.Masked()
	}

	first, err := netip.ParseAddr(text)
	return first, first, err == nil
}

// withLastPart replaces the last part of an address with text: a decimal byte for IPv4, a hexadecimal group for IPv6.
func withLastPart(a netip.Addr, text string) (netip.Addr, bool) {
	bytes := a.AsSlice()
	if a.Is4() {
		n, err := strconv.ParseUint(text, 10, 8)
		bytes[3] = byte(n)
		last, _ := netip.AddrFromSlice(bytes)
		return last, err == nil
	}

	n, err := strconv.ParseUint(text, 16, 16)
	bytes[14] = byte(n >> 8)
	bytes[15] = byte(n)

	last, _ := netip.AddrFromSlice(bytes)
	return last, err == nil
}

func lastOf(p netip.Prefix) netip.Addr {
	bytes := p.Masked().Addr().AsSlice()
	for i := p.Bits(); i < len(bytes)*8; i++ {
		bytes[i/8] |= 0x80 >> (i % 8)
	}
	last, _ := netip.AddrFromSlice(bytes)
	return last
}
