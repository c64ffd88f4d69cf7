package vrrpconf

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

// A VIP is a line of virtual_ipaddress, virtual_ipaddress_excluded or static_ipaddress: an address as ip address add
// takes it.
type VIP struct {
	At            syntax.Position
	Prefix        netip.Prefix // the address with its length
	Device        string       // empty: the instance's
	Broadcast     netip.Addr   // invalid: none, unless BroadcastAuto
	BroadcastAuto bool         // brd +: the host bits set
	Scope         int          // rtm_scope: 0 global, 253 link, 254 host, ...
	Label         string
	Peer          netip.Prefix // optional; with a peer, the address is a single host, and Peer has the prefix length
	Home          bool         // IFA_F_HOMEADDRESS
	NoDAD         bool         // -nodad
	ManageTemp    bool         // mngtmpaddr
	NoPrefixRoute bool
	AutoJoin      bool
	NoTrack       bool           // its removal does not change the instance's state
	Preferred     *time.Duration // preferred_lft; nil: not set; 0: deprecated
	UseVMAC       bool
	TrackGroup    string
}

// scopes maps the names of address scopes to their numbers, as in /etc/iproute2/rt_scopes.
var scopes = map[string]int{"global": 0, "site": 200, "link": 253, "host": 254, "nowhere": 255}

// vips returns the readFunc for a block of addresses. With oneFamily, as for virtual_ipaddress, all must have the
// instance's address family.
func vips(at func(*Builder) *[]VIP, oneFamily bool) readFunc {
	readLine := func(b *Builder, s *syntax.Statement) {
		v, ok := b.readVIP(s)
		if ok && (!oneFamily || b.sameFamily(s, lvs.FamilyOf(v.Prefix.Addr()), v.Prefix.String())) {
			*at(b) = append(*at(b), v)
		} else {
			b.ignoreFaulty(s.At, "address", s.Keyword())
		}
	}

	return func(b *Builder, s *syntax.Statement) {
		b.WarnValues(s)
		parse.List(b, s, readLine)
	}
}

// readVIP reads "ADDRESS[/LENGTH] [option [value]] ...".
func (b *Builder) readVIP(s *syntax.Statement) (v VIP, ok bool) {
	v.At = s.At
	v.Prefix, ok = b.prefix(s, s.Keyword())
	if !ok {
		return v, false
	}

	for rest := s.Values(); len(rest) > 0; {
		if set := v.flag(rest[0]); set != nil {
			*set = true
			rest = rest[1:]
			continue
		}

		if !isVIPOption(rest[0]) {
			b.Errorf(s, "%q: not an option of an address: it is ignored", rest[0])
			rest = rest[1:]
			continue
		}

		if len(rest) < 2 {
			b.Errorf(s, "%s: expected a value", rest[0])
			break
		}

		if !b.vipOption(s, &v, rest[0], rest[1]) {
			return v, false
		}

		rest = rest[2:]
	}

	if v.Peer.IsValid() {
		b.resolveAddressPeer(s, &v)
	}
	if v.Prefix.Addr().Is6() {
		b.dropIPv4Options(s, &v)
	}

	return v, true
}

func (v *VIP) flag(word string) *bool {
	return map[string]*bool{
		"home":          &v.Home,
		"-nodad":        &v.NoDAD,
		"mngtmpaddr":    &v.ManageTemp,
		"noprefixroute": &v.NoPrefixRoute,
		"autojoin":      &v.AutoJoin,
		"no_track":      &v.NoTrack,
		"use_vmac":      &v.UseVMAC,
	}[word]
}

func isVIPOption(word string) bool {
	switch word {
	case "dev", "brd", "broadcast", "scope", "label", "peer", "preferred_lft", "track_group":
		return true
	}
	return false
}

// vipOption reads one option of an address with its value. It returns false if the address must be dropped.
func (b *Builder) vipOption(s *syntax.Statement, v *VIP, name, value string) bool {
	switch name {
	case "dev":
		if v.Device != "" {
			b.Errorf(s, "it has two devices: it is ignored")
			return false
		}
		v.Device = value
		b.usesInterface(s, value)

	case "brd", "broadcast":
		return b.broadcast(s, v, value)

	case "scope":
		if scope, ok := parseScope(value); ok {
			v.Scope = scope
		} else {
			b.Errorf(s, "scope %q: expected global, site, link, host, nowhere or a number to 255", value)
		}

	case "label":
		if len(value) > parse.MaxInterfaceName { // the kernel would refuse the address
			reason := fmt.Sprintf("label %q: expected at most %d bytes: the address gets no label",
				value, parse.MaxInterfaceName)
			b.Findings = append(b.Findings, s.Advise(reason))
			break
		}

		v.Label = value

	case "peer":
		peer, ok := b.prefix(s, value)
		if ok && peer.Addr().Is4() != v.Prefix.Addr().Is4() {
			b.Errorf(s, "peer %s is of another address family: it is ignored", value)
		} else if ok {
			v.Peer = peer
		}

	case "preferred_lft":
		forever := time.Duration(-1)
		if value == "forever" {
			v.Preferred = &forever
		} else if n, ok := b.NumberIn(s, value, 0, 1<<32-1); ok {
			d := time.Duration(n) * time.Second
			v.Preferred = &d
		}

	case "track_group":
		v.TrackGroup = b.trackGroup(s, value)
	}

	return true
}

func parseScope(text string) (int, bool) {
	if scope, ok := scopes[text]; ok {
		return scope, true
	}
	n, err := strconv.ParseUint(text, 0, 8)
	return int(n), err == nil
}

// broadcast reads the value of brd: an address, "+" or "-". It returns false if the VIP must be dropped, such as an
// IPv6 address, which has no broadcast.
func (b *Builder) broadcast(s *syntax.Statement, v *VIP, value string) bool {
	a, ok := parse.Addr(value)
	switch {
	case v.Prefix.Addr().Is6():
		b.Errorf(s, "an IPv6 address has no broadcast: it is not used")
		return false
	case value == "-":
	case value == "+" && v.Prefix.Bits() > 30:
		b.Errorf(s, "a length of %d leaves no bits for a broadcast: it is ignored", v.Prefix.Bits())
	case value == "+":
		v.BroadcastAuto = true
	case !ok || !a.Is4():
		b.Errorf(s, "broadcast %q: expected an IPv4 address: the address is not used", value)
		return false
	default:
		v.Broadcast = a
	}

	return true
}

// resolveAddressPeer removes the broadcast address and the prefix length from a VIP that has a peer, which can have
// neither.
func (b *Builder) resolveAddressPeer(s *syntax.Statement, v *VIP) {
	if v.Broadcast.IsValid() || v.BroadcastAuto {
		b.Errorf(s, "an address with a peer has no broadcast: it is ignored")
		v.Broadcast = netip.Addr{}
		v.BroadcastAuto = false
	}

	if !v.Prefix.IsSingleIP() {
		b.Warn(s.At, s.Keyword(), "an address with a peer has no length of its own: it is ignored")
		v.Prefix = netip.PrefixFrom(v.Prefix.Addr(), v.Prefix.Addr().BitLen())
	}
}

func (b *Builder) dropIPv4Options(s *syntax.Statement, v *VIP) {
	if v.Scope != 0 {
		b.Errorf(s, "an IPv6 address has no scope of its own: it is ignored")
		v.Scope = 0
	}

	if v.Label != "" {
		b.Errorf(s, "an IPv6 address has no label: it is ignored")
		v.Label = ""
	}
}

// BroadcastAddr returns the VIP's broadcast address, if it has one. For "brd +", that is the last
// address of its network.
func (v *VIP) BroadcastAddr() netip.Addr {
	if !v.BroadcastAuto {
		return v.Broadcast
	}

	b := v.Prefix.Masked().Addr().As4()
	for i := v.Prefix.Bits(); i < 32; i++ {
		b[i/8] |= 0x80 >> (i % 8)
	}

	return netip.AddrFrom4(b)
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

// Owners returns the name of the vrrp_instance of each VIP, the excluded ones too.
func (v *VRRP) Owners() map[netip.Addr]string {
	owners := map[netip.Addr]string{}
	for i := range v.Instances {
		for _, vip := range slices.Concat(v.Instances[i].VIPs, v.Instances[i].Excluded) {
			owners[vip.Prefix.Addr()] = v.Instances[i].Name
		}
	}

	return owners
}

// Filters reports whether no_accept is in effect for a VIP while this host has it.
func (v *VRRP) Filters(vip netip.Addr) bool {
	return slices.ContainsFunc(v.Instances, func(in Instance) bool {
		return in.NoAccept && in.Priority != vrrp.OwnerPriority &&
			slices.ContainsFunc(slices.Concat(in.VIPs, in.Excluded), func(a VIP) bool { return a.Prefix.Addr() == vip })
	})
}
