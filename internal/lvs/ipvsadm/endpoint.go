package ipvsadm

import (
	"net/netip"
	"strings"
)

// A port is the port of a parsed endpoint. given is false if it was omitted.
type port struct {
	number uint16
	given  bool
}

// endpoint reads host[:port] or [host]:port. A host is an address or a name; an IPv6 address may
// stand without brackets if there is no port.
func (p *parser) endpoint(s string) (netip.Addr, port, bool) {
	if strings.Trim(s, "0123456789") == "" {
		return netip.Addr{}, port{}, false // a port alone, or nothing
	}

	host := s
	portText := ""
	hasPort := false
	if inner, ok := strings.CutPrefix(s, "["); ok {
		host, portText, hasPort = strings.Cut(inner, "]:")
		if !hasPort || strings.Contains(host, "]") {
			return netip.Addr{}, port{}, false
		}
	}

	addr, ok := ipv6Address(host)
	if !ok {
		// ipvsadm ignores the port after brackets that hold no IPv6 address.
		host, portText, hasPort = strings.CutLast(host, ":")

		addr, ok = p.ipv4Host(host)
		if !ok {
			return netip.Addr{}, port{}, false
		}
	}

	if !hasPort {
		return addr, port{}, true
	}

	number, ok := p.portNumber(portText)
	return addr, port{number, true}, ok
}

func (p *parser) portNumber(s string) (uint16, bool) {
	if n, ok := parseNumber(s, 0, 65535); ok {
		return uint16(n), true
	}
	return p.ports.Port(s, p.protocol)
}

// ipv4Host parses an IPv4 address, or resolves a host name to one.
func (p *parser) ipv4Host(s string) (netip.Addr, bool) {
	if addr, ok := ipv4Address(s); ok {
		return addr, true
	}
	return p.hosts.Addr(s)
}

// ipv6Address reads an IPv6 address as inet_pton(3) does.
func ipv6Address(s string) (netip.Addr, bool) {
	addr, err := netip.ParseAddr(s)
	return addr, err == nil && addr.Is6() && addr.Zone() == ""
}
