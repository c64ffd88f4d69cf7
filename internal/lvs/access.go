package lvs

import (
	"cmp"
	"net/netip"
	"time"
)

// MaxReason is the maximum length of an access rule's reason, in bytes.
const MaxReason = 63

// ConfiguredReason marks the access rules that the director makes from the allow lines of its configuration.
const ConfiguredReason = "allow in keepalived.conf"

// An AccessRule allows or denies sources access to services. Among the rules that cover a source, the longest prefix
// wins. Within one prefix, the most specific destination wins: port, then VIP, then interface. A source without a rule
// is allowed.
type AccessRule struct {
	Deny      bool
	Source    netip.Prefix
	VIP       netip.Addr // the zero value: any
	Protocol  Protocol   // needs a VIP; ProtocolNone: any protocol and port
	Port      uint16
	Interface string // the incoming interface; "": any
	Reason    string
	Expires   time.Time // whole seconds; the zero value: never
	Hits      uint64    // packets that it has decided on, when it was read
}

// Configured reports whether the director owns the rule.
func (r AccessRule) Configured() bool { return r.Reason == ConfiguredReason }

// Scope ranks how specific the rule's destination is. Higher is more specific.
func (r AccessRule) Scope() int {
	scope := 0
	if r.VIP.IsValid() {
		scope += 2
	}
	if r.Protocol != ProtocolNone {
		scope += 2
	}
	if r.Interface != "" {
		scope++
	}

	return scope
}

// CompareAccess orders rules by source, and rules with the same source from the least to the most specific.
func CompareAccess(a, b AccessRule) int {
	return cmp.Or(
		a.Source.Addr().Compare(b.Source.Addr()), cmp.Compare(a.Source.Bits(), b.Source.Bits()),
		cmp.Compare(a.Scope(), b.Scope()), a.VIP.Compare(b.VIP), cmp.Compare(a.Protocol, b.Protocol),
		cmp.Compare(a.Port, b.Port), cmp.Compare(a.Interface, b.Interface),
	)
}

// Same reports whether two rules match the same packets. A list may hold only one of them.
func (r AccessRule) Same(other AccessRule) bool { return CompareAccess(r, other) == 0 }

// Matches reports whether the rule applies to a packet at the given time. It is the slow reference model of the data
// path's check.
func (r AccessRule) Matches(p MarkedPacket, now time.Time) bool {
	if !r.Source.Contains(p.From.Addr()) {
		return false
	}

	vipMatches := !r.VIP.IsValid() || r.VIP == p.To.Addr()
	portMatches := r.Protocol == ProtocolNone || r.Protocol == p.Protocol && r.Port == p.To.Port()
	interfaceMatches := r.Interface == "" || r.Interface == p.Interface
	inForce := r.Expires.IsZero() || now.Before(r.Expires)
	return vipMatches && portMatches && interfaceMatches && inForce
}

// Denied reports whether rules deny a packet.
func Denied(rules []AccessRule, p MarkedPacket, now time.Time) bool {
	var best *AccessRule
	for i, r := range rules {
		if !r.Matches(p, now) {
			continue
		}
		if best == nil || r.outranks(*best) {
			best = &rules[i]
		}
	}

	return best != nil && best.Deny
}

// outranks reports whether r wins over other: by a longer source prefix, or else by a more specific scope.
func (r AccessRule) outranks(other AccessRule) bool {
	if r.Source.Bits() != other.Source.Bits() {
		return r.Source.Bits() > other.Source.Bits()
	}
	return r.Scope() > other.Scope()
}

// An AccessLimit limits the new connections of each source to Rate per second, with bursts of Burst. A source is an
// IPv4 address or an IPv6 /64. The zero value is no limit.
type AccessLimit struct{ Rate, Burst uint32 }
