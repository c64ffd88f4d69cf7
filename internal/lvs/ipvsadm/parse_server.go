package ipvsadm

import (
	"math"
	"net/netip"

	"github.com/drover-lvs/drover/internal/lvs"
)

// realServer parses the argument of -r, the real server's address. The port defaults to the service's port.
func (p *parser) realServer(arg argument) error {
	if err := p.options.add(optServer); err != nil {
		return err
	}

	addr, port, ok := p.endpoint(arg.text)
	if !ok {
		return refuse("illegal real server address[:port] specified")
	}
	if !port.given {
		port.number = p.service.Addr.Port()
	}

	p.destination.Addr = netip.AddrPortFrom(addr, port.number)
	return nil
}

// forwarding returns the handler for -g, -i or -m.
func forwarding(method lvs.Forwarding) func(*parser, argument) error {
	return func(p *parser, _ argument) error {
		p.destination.Forwarding = method
		return p.options.add(optForward)
	}
}

// number records that option o was given, and parses its argument as a number from least to most.
// For an invalid argument, it returns the error "illegal NAME specified", where NAME is the
// parameter name.
func (p *parser) number(o option, arg argument, name string, least, most int64) (int64, error) {
	if err := p.options.add(o); err != nil {
		return 0, err
	}

	n, ok := parseNumber(arg.text, least, most)
	if !ok {
		return 0, refuse("illegal %s specified", name)
	}

	return n, nil
}

func (p *parser) weight(arg argument) error {
	n, err := p.number(optWeight, arg, "weight", 0, math.MaxInt32)
	p.destination.Weight = int32(n)
	return err
}

func (p *parser) upper(arg argument) error {
	n, err := p.number(optUpper, arg, "u_threshold", 0, math.MaxInt32)
	p.destination.Upper = uint32(n)
	return err
}

func (p *parser) lower(arg argument) error {
	n, err := p.number(optLower, arg, "l_threshold", 0, math.MaxInt32)
	p.destination.Lower = uint32(n)
	return err
}

func (p *parser) tunnelType(arg argument) error {
	if err := p.options.add(optTunType); err != nil {
		return err
	}

	for t, name := range tunnelTypeNames {
		if name == arg.text {
			p.destination.TunnelType = lvs.TunnelType(t)
			return nil
		}
	}

	return refuse("illegal tunnel type specified")
}

func (p *parser) tunnelPort(arg argument) error {
	n, err := p.number(optTunPort, arg, "tunnel port", 1, math.MaxUint16)
	p.destination.TunnelPort = uint16(n)
	return err
}

// tunnelFlag returns the handler for one of the tunnel checksum switches.
func tunnelFlag(o option, flag lvs.TunnelFlags) func(*parser, argument) error {
	return func(p *parser, _ argument) error {
		p.destination.TunnelFlags |= flag
		return p.options.add(o)
	}
}
