package pins

import (
	"errors"
	"fmt"
	"slices"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/sys/sysctl"
)

// With large receive offload (LRO), a card merges packets in a way that can't be undone. Such packets are too big to
// forward, so Linux turns LRO off where it forwards. It does not know that the data path forwards.

// CardsWithLRO returns the cards below these interfaces that have LRO on, each once.
func (d *Devices) CardsWithLRO(indexes []int) (cards []Interface) {
	seen := map[int]bool{}
	for _, index := range indexes {
		for _, card := range d.Cards(index) {
			if seen[card.Attrs().Index] {
				continue
			}
			seen[card.Attrs().Index] = true

			if on, _ := d.settings.LRO(card.Attrs().Name); on { // a card that does not say has none
				cards = append(cards, Interface{Name: card.Attrs().Name, Index: card.Attrs().Index})
			}
		}
	}

	return cards
}

// SetLRO turns a card's LRO on or off, and waits for its link.
func (d *Devices) SetLRO(index int, on bool) error {
	name := d.ByIndex[index].Attrs().Name
	state := "off"
	if on {
		state = "on"
	}

	err := d.withReset(index, "turning LRO "+state+" for", func() error {
		if err := d.settings.SetLRO(name, on); err != nil {
			return err
		}

		is, err := d.settings.LRO(name)
		if err == nil && is != on {
			return errors.New("its driver did not follow")
		}

		return err
	})
	if err != nil {
		return fmt.Errorf("turn LRO %s for %s: %w", state, name, err)
	}
	return nil
}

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
