package realserver

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// ErrConfig is wrapped by every error about an invalid Config.
var ErrConfig = errors.New("wrong configuration of the real server")

// Tunnel selects what decapsulates the director's tunnelled packets.
type Tunnel string

const (
	None   Tunnel = "none"   // nothing: direct routing, which has no tunnel
	XDP    Tunnel = "xdp"    // Drover's program, at XDP or TC: IPIP, GUE and GRE, without a module
	Kernel Tunnel = "kernel" // whichever tunnel devices the kernel has
)

// Config is the desired state of a real server.
type Config struct {
	VIPs []netip.Addr // IPv4 and IPv6
	// Record is the path of the file in which Up notes its changes, for Down to undo. It must belong to one network
	// namespace, and its folder must exist.
	Record string `json:"-"`

	Tunnel     Tunnel       // "": None
	Ports      []uint16     // GUE's UDP ports; empty: no GUE
	Sources    []netip.Addr // the directors that may send tunnelled packets; empty: any. XDP only
	Interfaces []string     // empty: DROVER_INTERFACE, or else chosen automatically
	// Hook moves the tunnel xdp to a hook, which may reset a card's link. If it is empty, a server
	// that is set up keeps its hooks. The record keeps the choice by itself: see hookNotes.
	Hook pins.Hook `json:"-"`
	// ClampMSS lowers the TCP maximum segment size in SYN-ACKs from the VIPs, so that the client's packets fit into the
	// tunnel. It never raises it.
	ClampMSS bool
	MSS      int // bytes, for both families; 0: derived from the interfaces' MTU
	// QuietPorts are the TCP ports on which a VIP does not refuse a SYN while nothing listens. The
	// server's own addresses still do.
	QuietPorts []uint16 `json:",omitempty"`
}

// The limits of Config.MSS. RFC 9293, Section 3.7.1, gives 536 for IPv4, so less is only for experiments. The maximum
// fills the largest IP packet.
const (
	minMSS = 64
	maxMSS = 65495
)

// Check validates the Config as Up does. Its errors wrap ErrConfig.
func (c Config) Check() error {
	_, err := c.complete()
	return err
}

// needsPrograms reports whether the Config asks for anything that our BPF programs do.
func (c Config) needsPrograms() bool { return c.Tunnel == XDP || c.ClampMSS || len(c.QuietPorts) > 0 }

// complete fills in the default tunnel mode and validates the configuration. Its errors wrap ErrConfig.
func (c Config) complete() (Config, error) {
	if c.Tunnel == "" {
		c.Tunnel = None
	}
	if !slices.Contains([]Tunnel{None, XDP, Kernel}, c.Tunnel) {
		return c, fmt.Errorf("%w: tunnel %q: expected none, xdp or kernel", ErrConfig, c.Tunnel)
	}

	for _, vip := range c.VIPs {
		if !vip.IsValid() || vip.Zone() != "" || vip.Is4In6() || !vip.IsGlobalUnicast() {
			return c, fmt.Errorf("%w: VIP %v: expected a unicast address", ErrConfig, vip)
		}
	}

	switch {
	case !slices.Contains([]pins.Hook{"", pins.XDP, pins.TC, pins.Auto}, c.Hook):
		return c, fmt.Errorf("%w: hook %q: expected xdp, tc or auto", ErrConfig, c.Hook)
	case c.Tunnel == None && len(c.Ports) > 0:
		return c, fmt.Errorf("%w: a tunnel's port without a tunnel: expected xdp or kernel", ErrConfig)
	case slices.Contains(c.Ports, 0):
		return c, fmt.Errorf("%w: port 0 of a tunnel: expected 1 to 65535", ErrConfig)
	case slices.Contains(c.QuietPorts, 0):
		return c, fmt.Errorf("%w: quiet port 0: expected 1 to 65535", ErrConfig)
	case c.Tunnel != XDP && len(c.Sources) > 0:
		return c, fmt.Errorf("%w: a list of directors without the tunnel xdp: only that looks at it", ErrConfig)
	case c.MSS != 0 && (c.MSS < minMSS || c.MSS > maxMSS):
		return c, fmt.Errorf("%w: segment size %d: expected %d to %d", ErrConfig, c.MSS, minMSS, maxMSS)
	case c.Tunnel == None && !c.needsPrograms() && len(c.Interfaces) > 0:
		return c, fmt.Errorf("%w: an interface without a tunnel or a segment size to clamp", ErrConfig)
	}

	return c, nil
}
