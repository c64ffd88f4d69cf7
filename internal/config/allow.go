package config

import (
	"fmt"
	"net/netip"
	"slices"
)

// maxAllowed is the limit for the networks of one virtual server.
const maxAllowed = 4096

var allowRows = []row{
	{"allow", Acted, "Drover's own: only clients in these networks reach the virtual server; lines add up; its VIP needs no_accept", (*builder).readAllow},
}

// ParseNetwork parses an address, or a network such as 192.0.2.0/24. It refuses 192.0.2.1/24, which could mean either.
func ParseNetwork(text string) (netip.Prefix, error) {
	p, err := netip.ParsePrefix(text)
	if a, notAddress := netip.ParseAddr(text); notAddress == nil && a.Zone() == "" {
		p, err = a.Prefix(a.BitLen())
	}
	switch {
	case err != nil || p.Addr().Is4In6():
		return netip.Prefix{}, fmt.Errorf("expected an address, or a network such as 192.0.2.0/24, not %q", text)
	case p != p.Masked():
		return netip.Prefix{}, fmt.Errorf("expected %v or %v, not %q", p.Addr(), p.Masked(), text)
	}
	return p, nil
}

func (b *builder) readAllow(s *Statement) {
	v := virtual(b)
	v.Restricted = true // also if the line is wrong
	if len(s.Values()) == 0 || s.HasBlock {
		b.errorf(s, "expected addresses or networks on this line")
	}
	for _, text := range s.Values() {
		if p, err := ParseNetwork(text); err != nil {
			b.errorf(s, "%v", err)
		} else if !slices.Contains(v.Allow, p) && b.hasRoom(s, len(v.Allow), maxAllowed, "networks") {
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
				return true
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
