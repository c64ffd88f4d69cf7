package realserver

import (
	"errors"
	"net/netip"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/daemon"
)

// Kind describes the real-server part to the agent: its configuration block and its constructor.
func Kind() daemon.Kind {
	return daemon.NewKind("realserver", "keep VIPs, ARP settings and tunnels as the director needs them", settings,
		func() Config { return Config{} }, checkSettings, newPart)
}

// settings are the keywords of the block realserver.
var settings = keyword.Table[Config]{
	addresses("vip", "the address of a virtual service; may be repeated", func(c *Config) *[]netip.Addr {
		return &c.VIPs
	}),
	keyword.Of("tunnel", "none|xdp|kernel", "how packets are taken out of tunnels: none for direct routing, xdp by Drover's own program, kernel by the kernel's devices",
		func(l *keyword.Line) (Tunnel, error) {
			text, err := l.Text()
			return Tunnel(text), err
		},
		func(c *Config) *Tunnel { return &c.Tunnel }),
	{Name: "tunnel_port", Repeats: true, Values: "PORT", Help: "a UDP port of GUE tunnels; may be repeated", Read: func(c *Config, l *keyword.Line) error {
		port, err := l.Number(1, 65535)
		if err == nil {
			c.Ports = append(c.Ports, uint16(port))
		}
		return err
	}},
	addresses("director", "with tunnel xdp: accept tunnel packets only from this address; may be repeated", func(c *Config) *[]netip.Addr {
		return &c.Sources
	}),
	keyword.Texts("interface", "NAME...",
		"the interfaces on which tunnels and clients arrive; default: Drover chooses them, as drover datapath load does",
		func(c *Config) *[]string {
			return &c.Interfaces
		}),
	{Name: "clamp_mss", Values: "[BYTES]", Help: "lower the segment size in SYN-ACKs to what fits into the tunnel, or to a size", Read: func(c *Config, l *keyword.Line) error {
		c.ClampMSS = true
		if !l.HasValue() {
			return nil
		}

		var err error
		c.MSS, err = l.Number(minMSS, maxMSS)
		return err
	}},
	{
		Name:    "quiet_ports",
		Repeats: true,
		Values:  "PORT...",
		Read:    readQuietPorts,
		Help: "while nothing listens on one of these TCP ports, the VIPs don't refuse its " +
			"clients. A director with quick_probe can then pick another server",
	},
}

// addresses defines a keyword of drover.conf that takes one IP address and may be repeated. Each
// use appends to the list that the function at returns.
func addresses(name, help string, at func(*Config) *[]netip.Addr) keyword.Row[Config] {
	return keyword.Row[Config]{Name: name, Repeats: true, Values: "ADDRESS", Help: help, Read: func(c *Config, l *keyword.Line) error {
		a, err := l.Address()
		if err == nil {
			*at(c) = append(*at(c), a)
		}
		return err
	}}
}

func checkSettings(c *Config) error {
	if len(c.VIPs) == 0 {
		return errors.New("expected at least one vip ADDRESS in it")
	}
	return c.Check()
}
