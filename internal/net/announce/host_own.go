package announce

import (
	"fmt"
	"net/netip"

	"github.com/drover-lvs/drover/internal/sys/rtnl"
)

// An OwnAddress is an address that the host has by itself: no director has added it.
type OwnAddress struct {
	Prefix netip.Prefix
	Device string
}

// OwnAddresses lists the host's own addresses, in no order.
func OwnAddresses() ([]OwnAddress, error) {
	there, err := listAddresses()
	if err != nil {
		return nil, fmt.Errorf("list addresses: %w", err)
	}

	links, err := rtnl.Links()
	if err != nil {
		return nil, fmt.Errorf("list interfaces: %w", err)
	}

	names := map[int]string{}
	for _, l := range links {
		names[l.Attrs().Index] = l.Attrs().Name
	}

	var own []OwnAddress
	for id, e := range there {
		if !e.marked {
			own = append(own, OwnAddress{netip.PrefixFrom(id.local, id.bits), names[id.index]})
		}
	}

	return own, nil
}
