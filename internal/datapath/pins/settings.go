package pins

import (
	"github.com/cilium/ebpf"
	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/sys/ethtool"
)

// settings reads and changes what a snapshot of the devices lacks. Tests replace the functions, as they have no cards.
type settings struct {
	Link         func(index int) (netlink.Link, error)
	SetMTU       func(device netlink.Link, mtu int) error
	LRO          func(card string) (bool, error)
	SetLRO       func(card string, on bool) error
	Stripping    func(card string) (bool, error)
	SetStripping func(card string, on bool) error
	Channels     func(card string) (most, current ethtool.Channels, err error)
	Forwards     func(name string) bool
	PossibleCPUs func() (int, error)
}

var kernelSettings = settings{
	Link:         netlink.LinkByIndex,
	SetMTU:       netlink.LinkSetMTU,
	LRO:          ethtool.LRO,
	SetLRO:       ethtool.SetLRO,
	Stripping:    ethtool.Stripping,
	SetStripping: ethtool.SetStripping,
	Channels:     ethtool.ReadChannels,
	Forwards:     forwards,
	PossibleCPUs: ebpf.PossibleCPU,
}
