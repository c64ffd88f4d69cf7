package pins

import (
	"errors"
	"fmt"
	"slices"

	"github.com/vishvananda/netlink"
)

// withSmallMTU calls change, which replaces or detaches an interface's XDP program.
//
// Before Linux 6.3, virtio_net lets its MTU rise under XDP, and then refuses every change of the program, even its
// removal (virtnet_xdp_set). The kernel reports such a program as detached, while the driver goes on running it. So
// the cards get a small MTU meanwhile. That resets no link.
func (d *Devices) withSmallMTU(index int, change func() error) error {
	if d.features != nil || !d.Exists(index) || !d.isLargeVirtio(index) {
		return change()
	}

	cards := d.Cards(index)
	var err error
	for _, card := range cards {
		err = errors.Join(err, d.setMTU(card, singleBufferMTU()))
	}

	if err == nil {
		err = change()
	}
	return errors.Join(err, d.restoreMTUs(cards))
}

// restoreMTUs restores the MTUs of these cards, and of the devices above them: Linux lowers a VLAN's MTU with its
// parent's.
func (d *Devices) restoreMTUs(cards []netlink.Link) (err error) {
	isOneOfThem := func(card netlink.Link) bool { return slices.Contains(cards, card) }

	for _, device := range slices.Concat(cards, d.All) {
		if !slices.ContainsFunc(d.Cards(device.Attrs().Index), isOneOfThem) {
			continue
		}

		err = errors.Join(err, d.restoreMTU(device))
	}
	return err
}

// restoreMTU sets the MTU that a device had in the snapshot, unless the device is gone or still has that MTU.
func (d *Devices) restoreMTU(device netlink.Link) error {
	current, err := d.settings.Link(device.Attrs().Index)
	if isGone(err) {
		return nil
	}
	if err == nil && current.Attrs().MTU == device.Attrs().MTU {
		return nil
	}

	// After any other failed lookup, the MTU may be low, and setting it does no harm.
	return d.setMTU(device, device.Attrs().MTU)
}

func (d *Devices) setMTU(device netlink.Link, mtu int) error {
	if err := d.settings.SetMTU(device, mtu); err != nil {
		return fmt.Errorf("set the MTU of %s to %d: %w", device.Attrs().Name, mtu, err)
	}
	return nil
}
