package config

import (
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/lvs"
)

var forwardings = map[string]lvs.Forwarding{
	"NAT":  lvs.Masquerade,
	"DR":   lvs.DirectRoute,
	"TUN":  lvs.Tunnel,
	"FNAT": lvs.FullNAT,
}

// readMethod returns a readFunc that stores a forwarding method. An invalid one leaves the earlier value in place.
func readMethod(at func(*Builder) **method) readFunc {
	return func(b *Builder, s *syntax.Statement) {
		if m := b.method(s); m != nil {
			*at(b) = m
		}
	}
}

// method reads "NAT", "FNAT", "DR", or "TUN [type ipip|gue port N|gre] [nocsum|csum|remcsum]".
func (b *Builder) method(s *syntax.Statement) *method {
	name := b.Text(s)
	if name == "" {
		return nil
	}

	if name == "SNAT" {
		b.Errorf(s, "SNAT: Drover does not translate outbound connections: use nftables")
		if b.virtual != nil {
			b.virtual.broken = true
		}
		return nil
	}

	forwarding, ok := forwardings[name]
	if !ok {
		b.ErrorNear(s, fmt.Sprintf("%q: expected NAT, FNAT, DR or TUN", name),
			strings.Replace(strings.ToUpper(name), "FULL", "F", 1), []string{"NAT", "DR", "TUN", "FNAT"})
		return nil
	}

	m := &method{forwarding: forwarding}
	rest := s.Words[2:]
	if forwarding == lvs.Tunnel && len(rest) > 0 && !b.tunnel(s, m, rest) {
		return nil
	}

	return m
}

var tunnelFlags = map[string]lvs.TunnelFlags{
	"nocsum":  lvs.TunnelNoChecksum,
	"csum":    lvs.TunnelChecksum,
	"remcsum": lvs.TunnelRemoteChecksum,
}

func (b *Builder) tunnel(s *syntax.Statement, m *method, rest []string) bool {
	for len(rest) > 0 {
		if flags, ok := tunnelFlags[rest[0]]; ok {
			m.flags = flags
			rest = rest[1:]
			continue
		}

		if rest[0] != "type" || len(rest) < 2 {
			b.Errorf(s, "%q: expected type ipip, type gue port N, type gre, nocsum, csum or remcsum", rest[0])
			return false
		}

		kind := rest[1]
		rest = rest[2:]
		switch kind {
		case "ipip":
			m.tunnel = lvs.IPIP

		case "gre":
			m.tunnel = lvs.GRE

		case "gue":
			m.tunnel = lvs.GUE
			if len(rest) < 2 || rest[0] != "port" {
				b.Errorf(s, "gue: expected port N")
				return false
			}

			port, ok := b.NumberIn(s, rest[1], 1, 65535)
			if !ok {
				return false
			}

			m.port = uint16(port)
			rest = rest[2:]

		default:
			b.Errorf(s, "tunnel type %q: expected ipip, gue or gre", kind)
			return false
		}
	}

	switch {
	case m.tunnel == lvs.IPIP && m.flags != lvs.TunnelNoChecksum:
		b.Errorf(s, "ipip tunnels have no checksum")
		return false
	case m.tunnel == lvs.GRE && m.flags == lvs.TunnelRemoteChecksum:
		b.Errorf(s, "gre tunnels have no remcsum")
		return false
	}

	return true
}
