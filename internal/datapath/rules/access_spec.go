package rules

import (
	"net/netip"
	"strings"
	"time"
	"unicode"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/control"
)

// An AccessSpec allows or denies clients. Of the rules that cover a client, the longest prefix wins.
type AccessSpec struct {
	Action    string    `json:"action" jsonschema:"enum=allow,enum=deny"`
	Source    string    `json:"source" jsonschema:"example=203.0.113.0/24"`
	Service   string    `json:"service,omitempty" jsonschema:"example=tcp/192.0.2.100:80"` // or a VIP alone; default: all
	Interface string    `json:"interface,omitempty"`                                       // on which the packets arrive
	Expires   time.Time `json:"expires,omitzero"`
	Reason    string    `json:"reason,omitempty"` // at most 63 bytes
}

func accessSpec(r lvs.AccessRule) AccessSpec {
	return AccessSpec{actionText(r), prefixText(r.Source), destinationText(r), r.Interface, r.Expires, r.Reason}
}

// Rule validates an access rule in the API's form, and converts it to the data path's lvs.AccessRule.
func (s AccessSpec) Rule() (lvs.AccessRule, error) {
	r := lvs.AccessRule{
		Deny:      s.Action == "deny",
		Interface: s.Interface,
		Reason:    strings.Join(strings.Fields(s.Reason), " "),
		Expires:   s.Expires,
	}
	if !r.Deny && s.Action != "allow" {
		return r, control.Invalid("action", "%q: expected allow or deny", s.Action)
	}

	var err error
	r.Source, err = ParsePrefix(s.Source)
	if err != nil || !r.Source.IsValid() {
		return r, control.Invalid("source", "source %q: expected ADDRESS or ADDRESS/BITS", s.Source)
	}

	if err := s.destination(&r); err != nil {
		return r, err
	}

	if !r.VIP.Is6() {
		r.Source = unmapClient(r.Source)
	}
	if r.VIP.IsValid() && r.VIP.Is4() != r.Source.Addr().Is4() {
		return r, control.Invalid("service", "--service %s: its family is not that of the source %s",
			s.Service, r.Source)
	}
	if len(r.Reason) > lvs.MaxReason || strings.ContainsAny(r.Reason, "\"\n\x00") {
		return r, control.Invalid("reason", "--reason: expected at most %d bytes, without quotation marks", lvs.MaxReason)
	}

	// The saved text has the name without quotes, so a name with these characters would not be read back.
	if strings.ContainsFunc(r.Interface, unicode.IsSpace) || strings.Contains(r.Interface, `"`) {
		return r, control.Invalid("interface", "--in %q: expected a name without blanks and double quotes", r.Interface)
	}

	return r, nil
}

// unmapClient returns the IPv4 client that a dual-stack server logs as ::ffff:192.0.2.1. Networks
// stay as they are: lists of IPv6 bogons have ::ffff:0:0/96, which must not deny all of IPv4.
func unmapClient(p netip.Prefix) netip.Prefix {
	if p.IsSingleIP() && p.Addr().Is4In6() {
		return netip.PrefixFrom(p.Addr().Unmap(), 32)
	}
	return p
}

func (s AccessSpec) destination(r *lvs.AccessRule) error {
	if s.Service == "" {
		return nil
	}

	if vip, err := netip.ParseAddr(s.Service); err == nil && vip.Zone() == "" {
		r.VIP = vip.Unmap()
	} else {
		k, err := lvs.ParseServiceKey(s.Service)
		if err != nil || k.Mark != 0 {
			return control.Invalid("service", "--service %s: expected tcp/VIP:PORT, udp/VIP:PORT, sctp/VIP:PORT or VIP", s.Service)
		}

		r.VIP = k.Addr.Addr()
		r.Protocol = k.Protocol
		r.Port = k.Addr.Port()
	}

	return nil
}

func actionText(r lvs.AccessRule) string {
	if r.Deny {
		return "deny"
	}
	return "allow"
}

// destinationText formats a rule's destination as the value of --service.
func destinationText(r lvs.AccessRule) string {
	switch {
	case r.Protocol != lvs.ProtocolNone:
		return protocolText(r.Protocol) + "/" + netip.AddrPortFrom(r.VIP, r.Port).String()
	case r.VIP.IsValid():
		return r.VIP.String()
	}

	return ""
}

// An accessSet holds access rules without duplicates. Of two rules for the same packets, it keeps the later one.
type accessSet map[accessKey]*lvs.AccessRule

// An accessKey identifies the packets that a rule matches. It has the fields that lvs.CompareAccess compares.
type accessKey struct {
	source   netip.Prefix
	to       netip.AddrPort
	protocol lvs.Protocol
	in       string
}

func (s accessSet) add(all ...lvs.AccessRule) error {
	for _, r := range all {
		s[accessKey{r.Source, netip.AddrPortFrom(r.VIP, r.Port), r.Protocol, r.Interface}] = &r
		if len(s) > datapath.MaxAccessRules {
			return refused("rules", "too many access rules: expected at most %d", datapath.MaxAccessRules)
		}
	}

	return nil
}

func (s accessSet) list() []lvs.AccessRule {
	all := make([]lvs.AccessRule, 0, len(s))
	for _, r := range s {
		all = append(all, *r)
	}
	return all
}
