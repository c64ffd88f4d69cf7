package rules

import (
	"cmp"
	"errors"
	"math"
	"net/netip"

	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/control"
)

// ServerSettings say how a real server gets its connections.
type ServerSettings struct {
	Forwarding     string `json:"forwarding" jsonschema:"example=Route"` // as ipvsadm lists it: Route, Masq, FullNat or Tunnel
	Weight         int32  `json:"weight" jsonschema:"minimum=0"`
	Upper          uint32 `json:"upper_threshold,omitempty"` // at this many connections it gets no new ones
	Lower          uint32 `json:"lower_threshold,omitempty"` // below this many it gets new ones again
	Tunnel         string `json:"tunnel,omitempty" jsonschema:"enum=ipip,enum=gue,enum=gre"`
	TunnelPort     uint16 `json:"tunnel_port,omitempty"` // of GUE
	TunnelChecksum string `json:"tunnel_checksum,omitempty" jsonschema:"enum=csum,enum=remcsum"`
}

// A ServerSpec is a real server with its settings.
type ServerSpec struct {
	ServerName
	ServerSettings
}

var (
	forwardings = map[string]lvs.Forwarding{
		"Route":   lvs.DirectRoute,
		"Masq":    lvs.Masquerade,
		"FullNat": lvs.FullNAT,
		"Tunnel":  lvs.Tunnel,
	}
	tunnels   = map[string]lvs.TunnelType{"ipip": lvs.IPIP, "gue": lvs.GUE, "gre": lvs.GRE}
	checksums = map[string]lvs.TunnelFlags{
		"":        lvs.TunnelNoChecksum,
		"csum":    lvs.TunnelChecksum,
		"remcsum": lvs.TunnelRemoteChecksum,
	}
)

func nameOf[T comparable](names map[string]T, value T) string {
	for name, v := range names {
		if v == value {
			return name
		}
	}
	return ""
}

func serverSettings(d *lvs.Destination) ServerSettings {
	s := ServerSettings{Forwarding: d.Forwarding.String(), Weight: d.Weight, Upper: d.Upper, Lower: d.Lower}
	if d.Forwarding == lvs.Tunnel {
		s.Tunnel = nameOf(tunnels, d.TunnelType)
		s.TunnelPort = d.TunnelPort
		s.TunnelChecksum = nameOf(checksums, d.TunnelFlags)
	}

	return s
}

func (s ServerSettings) destination(k lvs.ServiceKey, addr netip.AddrPort) (lvs.Destination, error) {
	forwarding, known := forwardings[s.Forwarding]
	d := lvs.Destination{Addr: addr, Forwarding: forwarding, Weight: s.Weight, Upper: s.Upper, Lower: s.Lower}
	switch {
	case !known:
		return d, control.Invalid("forwarding", "forwarding %.40q: expected Route, Masq, FullNat or Tunnel", s.Forwarding)
	case s.Weight < 0:
		return d, control.Invalid("weight", "weight %d: expected 0 or more", s.Weight)
	case s.Upper > math.MaxInt32:
		return d, control.Invalid("upper_threshold", "upper_threshold %d: expected at most %d", s.Upper, math.MaxInt32)
	case s.Lower > s.Upper:
		return d, control.Invalid("lower_threshold", "lower_threshold %d: expected at most upper_threshold", s.Lower)
	case k.Mark == 0 && !forwarding.Translates() && addr.Port() != k.Addr.Port():
		return d, control.Invalid("server", "server %s: expected port %d, because only Masq and FullNat can change the port",
			addr, k.Addr.Port())
	}

	err := s.readTunnel(&d)
	return d, err
}

func (s ServerSettings) readTunnel(d *lvs.Destination) error {
	kind, knownKind := tunnels[cmp.Or(s.Tunnel, "ipip")]
	sum, knownSum := checksums[s.TunnelChecksum]
	switch {
	case !knownKind, s.Tunnel != "" && d.Forwarding != lvs.Tunnel:
		return control.Invalid("tunnel", "tunnel %.40q: expected ipip, gue or gre, with the forwarding Tunnel", s.Tunnel)
	case (kind == lvs.GUE) != (s.TunnelPort != 0):
		return control.Invalid("tunnel_port", "tunnel_port: gue needs one, and other tunnels have none")
	case !knownSum, kind == lvs.IPIP && sum != lvs.TunnelNoChecksum, kind == lvs.GRE && sum == lvs.TunnelRemoteChecksum:
		return control.Invalid("tunnel_checksum", "tunnel_checksum %.40q: expected csum with gue or gre, or remcsum with gue",
			s.TunnelChecksum)
	}

	d.TunnelType = kind
	d.TunnelPort = s.TunnelPort
	d.TunnelFlags = sum

	return nil
}

// SetServer adds a server to a service, or replaces the settings of the one that is there.
func SetServer(spec ServerSpec) error {
	k, addr, err := spec.Parse()
	if err != nil {
		return err
	}

	d, err := spec.destination(k, addr)
	if err != nil {
		return err
	}

	return changeService(k, func(t active.Table) error {
		if err := t.EditDestination(k, d); !errors.Is(err, lvs.ErrNoDestination) {
			return err
		}
		return t.AddDestination(k, d)
	})
}

// DeleteServer takes a server out of a service.
func DeleteServer(n ServerName) error {
	k, addr, err := n.Parse()
	if err != nil {
		return err
	}
	return changeService(k, func(t active.Table) error { return t.DeleteDestination(k, addr) })
}
