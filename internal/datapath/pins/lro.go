package pins

import (
	"slices"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/sys/sysctl"
)

// With large receive offload (LRO), a card merges packets in a way that can't be undone. Such packets are too big to
// forward, so Linux turns LRO off where it forwards. It does not know that the data path forwards.

func (d *Devices) lro() offload { return offload{"LRO", d.settings.LRO, d.settings.SetLRO} }

// CardsWithLRO returns the cards below these interfaces that have LRO on, each once.
func (d *Devices) CardsWithLRO(indexes []int) []Interface { return d.cardsWith(d.lro(), indexes) }

// SetLRO turns a card's LRO on or off, and waits for its link.
func (d *Devices) SetLRO(index int, on bool) error { return d.setOffload(d.lro(), index, on) }

// KernelForwards reports whether the kernel forwards packets that arrive by a card: it is below a bridge, or below an
// interface with forwarding on.
func (d *Devices) KernelForwards(card int) bool {
	isTheCard := func(other netlink.Link) bool { return other.Attrs().Index == card }

	return slices.ContainsFunc(d.All, func(device netlink.Link) bool {
		if !slices.ContainsFunc(d.Cards(device.Attrs().Index), isTheCard) {
			return false
		}
		return device.Type() == "bridge" || d.settings.Forwards(device.Attrs().Name)
	})
}

// forwards reports whether an interface has forwarding on, for IPv4 or IPv6.
func forwards(name string) bool {
	return slices.ContainsFunc([]string{"ipv4", "ipv6"}, func(family string) bool {
		value, err := sysctl.Get("net/" + family + "/conf/" + name + "/forwarding")
		return err == nil && value != "0"
	})
}
