package realserver

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// limits holds the maximum segment size for SYNs from a VIP, per family, in bytes. 0 means no clamping.
type limits struct{ v4, v6 uint32 }

// Header sizes in bytes. headersGRE and headersGUE are what a tunnel adds besides the outer IP header: GRE with a
// checksum, and UDP and GUE with remote checksum offload.
const (
	header4    = 20
	header6    = 40
	headerTCP  = 20
	headersGRE = 8
	headersGUE = 8 + 4 + 8
)

// segmentSizes returns the MSS limits for the smallest MTU among the interfaces.
func (c Config) segmentSizes(interfaces []pins.Interface, own []netip.Addr) (limits, error) {
	mtu := 1 << 16
	for _, i := range interfaces {
		device, err := netlink.LinkByIndex(i.Index)
		if err != nil {
			return limits{}, fmt.Errorf("look up interface %s: %w", i.Name, err)
		}
		mtu = min(mtu, device.Attrs().MTU)
	}

	return c.sizesOf(mtu, own)
}

// sizesOf returns the MSS limits: Config.MSS if it is set, or else what fits into the MTU with the largest possible
// outer headers. The outer headers are IPv6 if the server has such an address, and GUE if it has a port for it, or
// else GRE.
func (c Config) sizesOf(mtu int, own []netip.Addr) (limits, error) {
	if !c.ClampMSS {
		return limits{}, nil
	}
	if c.MSS != 0 {
		return limits{uint32(c.MSS), uint32(c.MSS)}, nil
	}

	outer := header4
	if slices.ContainsFunc(own, netip.Addr.Is6) {
		outer = header6
	}

	if len(c.Ports) > 0 {
		outer += headersGUE
	} else {
		outer += headersGRE
	}

	if mtu-outer-header6-headerTCP < minMSS {
		return limits{}, fmt.Errorf("an MTU of %d is too small for %d bytes of tunnel headers", mtu, outer)
	}

	return limits{uint32(mtu - outer - header4 - headerTCP), uint32(mtu - outer - header6 - headerTCP)}, nil
}
