package lvs

import (
	"errors"
	"fmt"
	"net/netip"
	"strconv"
	"strings"
)

// A PortRange is the ports from First to Last, inclusive. The zero value means all ports.
type PortRange struct{ First, Last uint16 }

// All reports whether r is the zero value, which contains every port.
func (r PortRange) All() bool { return r == PortRange{} }

// Contains reports whether port is in the range.
func (r PortRange) Contains(port uint16) bool { return r.All() || r.First <= port && port <= r.Last }

// String returns "80" or "8000-8099", and "" for all ports.
func (r PortRange) String() string {
	switch {
	case r.All():
		return ""
	case r.First == r.Last:
		return strconv.Itoa(int(r.First))
	}

	return fmt.Sprintf("%d-%d", r.First, r.Last)
}

// ParsePortRange parses "80" or "8000-8099".
func ParsePortRange(text string) (PortRange, error) {
	first, last, ranged := strings.Cut(text, "-")
	if !ranged {
		last = first
	}

	a, errA := strconv.ParseUint(first, 10, 16)
	b, errB := strconv.ParseUint(last, 10, 16)
	if errA != nil || errB != nil || a > b || b == 0 {
		return PortRange{}, fmt.Errorf("ports %q: expected N or N-M, 1 to 65535", text)
	}

	return PortRange{uint16(a), uint16(b)}, nil
}

// A MarkRule sets a firewall mark on matching packets, like the MARK target of netfilter's mangle table: mark = (mark
// &^ Mask) ^ Value. Every matching rule applies, in order.
type MarkRule struct {
	Value, Mask         uint32
	Protocol            Protocol     // ProtocolNone: any
	Only                Family       // 0: both, unless a prefix says which
	Source, Destination netip.Prefix // the zero value: any
	SourcePorts, Ports  PortRange
	Interface           string // the incoming interface; "": any
	Hits                uint64 // packets that it has matched, when it was read
}

// Family returns the address family that the rule matches, or 0 for both.
func (r MarkRule) Family() Family {
	for _, p := range []netip.Prefix{r.Destination, r.Source} {
		if p.IsValid() {
			return FamilyOf(p.Addr())
		}
	}
	return r.Only
}

// Check returns an error if the rule contradicts itself, so that no packet could match it.
func (r MarkRule) Check() error {
	family := r.Family()
	for _, p := range []netip.Prefix{r.Destination, r.Source} {
		if p.IsValid() && FamilyOf(p.Addr()) != family {
			return errors.New("source and destination are of different families")
		}
	}

	if r.Only != 0 && family != r.Only {
		return errors.New("its addresses are not of the family that it is for")
	}

	ports := !r.Ports.All() || !r.SourcePorts.All()
	if ports && !r.Protocol.HasPorts() && r.Protocol != ProtocolNone {
		return fmt.Errorf("ports need tcp, udp or sctp, not %s", r.Protocol)
	}

	return nil
}

// A MarkedPacket holds the fields of a packet that mark and access rules match on.
type MarkedPacket struct {
	Protocol  Protocol
	From, To  netip.AddrPort
	Interface string
}

// Matches reports whether the rule applies to a packet. It is the slow reference model of the data path's check.
func (r MarkRule) Matches(p MarkedPacket) bool {
	family := r.Family()
	return (family == 0 || family == FamilyOf(p.To.Addr())) &&
		(r.Protocol == ProtocolNone || r.Protocol == p.Protocol) &&
		(!r.Source.IsValid() || r.Source.Contains(p.From.Addr())) &&
		(!r.Destination.IsValid() || r.Destination.Contains(p.To.Addr())) &&
		r.SourcePorts.Contains(p.From.Port()) && r.Ports.Contains(p.To.Port()) &&
		(r.Interface == "" || r.Interface == p.Interface)
}

// Mark returns the firewall mark that a list of rules gives a packet.
func Mark(rules []MarkRule, p MarkedPacket) uint32 {
	var mark uint32
	for _, r := range rules {
		if r.Matches(p) {
			mark = mark&^r.Mask ^ r.Value
		}
	}

	return mark
}
