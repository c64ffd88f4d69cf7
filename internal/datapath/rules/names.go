package rules

import (
	"fmt"
	"net/netip"
	"strings"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/control"
)

// ParseService parses a service's name, such as "tcp/192.0.2.1:80". Its error is a *control.Error for the field
// "service".
func ParseService(text string) (lvs.ServiceKey, error) {
	k, err := lvs.ParseServiceKey(text)
	if err != nil {
		return k, control.Invalid("service", "%v", err)
	}
	return k, nil
}

// A ServiceName names a virtual service.
type ServiceName struct {
	Service string `json:"service" jsonschema:"example=tcp/192.0.2.100:80"` // tcp/VIP:PORT, udp/VIP:PORT, sctp/VIP:PORT, mark/N or mark6/N
}

// A ServerName names a real server of a service.
type ServerName struct {
	ServiceName
	Server string `json:"server" jsonschema:"example=192.0.2.11:80"` // RIP:PORT
}

// NameServer returns the ServerName of a service's real server. ServerName.Parse reverses it.
func NameServer(k lvs.ServiceKey, server netip.AddrPort) ServerName {
	return ServerName{ServiceName{k.Text()}, server.String()}
}

func (n ServerName) String() string { return n.Server + " of " + n.Service }

// Parse returns the service's key and the server's address.
func (n ServerName) Parse() (lvs.ServiceKey, netip.AddrPort, error) {
	k, err := ParseService(n.Service)
	if err != nil {
		return k, netip.AddrPort{}, err
	}

	addr, err := netip.ParseAddrPort(n.Server)
	if alone, errAlone := netip.ParseAddr(n.Server); errAlone == nil && k.Mark != 0 { // a mark's servers seldom have a port
		addr = netip.AddrPortFrom(alone, 0)
		err = nil
	}
	if err != nil || addr.Addr().Zone() != "" {
		return k, addr, control.Invalid("server", "server %q: expected RIP:PORT, or [RIP]:PORT for IPv6", n.Server)
	}

	return k, addr, nil
}

// protocols maps the protocol names that rules accept; "" means any.
var protocols = map[string]lvs.Protocol{"": lvs.ProtocolNone, "tcp": lvs.TCP, "udp": lvs.UDP, "sctp": lvs.SCTP}

// ParsePrefix parses a prefix or a single address. An empty text yields the zero Prefix.
func ParsePrefix(text string) (netip.Prefix, error) {
	if text == "" {
		return netip.Prefix{}, nil
	}

	if p, err := netip.ParsePrefix(text); err == nil {
		return p.Masked(), nil
	}

	a, err := netip.ParseAddr(text)
	if err != nil || a.Zone() != "" {
		return netip.Prefix{}, fmt.Errorf("prefix %q", text)
	}

	return netip.PrefixFrom(a, a.BitLen()), nil
}

func protocolText(p lvs.Protocol) string {
	if p == lvs.ProtocolNone {
		return ""
	}
	return strings.ToLower(p.String())
}

// prefixText formats a prefix, omitting the length for a single address.
func prefixText(p netip.Prefix) string {
	switch {
	case !p.IsValid():
		return ""
	case p.IsSingleIP():
		return p.Addr().String()
	}

	return p.String()
}
