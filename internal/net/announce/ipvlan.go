package announce

import (
	"errors"

	"github.com/vishvananda/netlink"
)

var ipvlanFlags = map[string]netlink.IPVlanFlag{
	"bridge":  netlink.IPVLAN_FLAG_BRIDGE,
	"private": netlink.IPVLAN_FLAG_PRIVATE,
	"vepa":    netlink.IPVLAN_FLAG_VEPA,
}

// newLink returns the interface to create for v.
func (v *VMAC) newLink(base netlink.Link) netlink.Link {
	attrs := netlink.NewLinkAttrs()
	attrs.Name = v.Name
	attrs.ParentIndex = base.Attrs().Index

	if v.IPVLAN != "" {
		return &netlink.IPVlan{LinkAttrs: attrs, Mode: netlink.IPVLAN_MODE_L2, Flag: ipvlanFlags[v.IPVLAN]}
	}

	attrs.HardwareAddr = v.MAC[:]
	return &netlink.Macvlan{LinkAttrs: attrs, Mode: netlink.MACVLAN_MODE_BRIDGE}
}

// TryIPVLAN returns why the host can't have an IPVLAN, or nil. The kernel may lack the driver, and
// a parent can't have both macvlans and ipvlans. Only creating the interface shows that, so it
// stays for a Manager to set up. A parent that is missing is no reason: it may come later.
func TryIPVLAN(v *VMAC) error {
	if link, err := netlink.LinkByName(v.Name); err == nil {
		if !v.matches(link) {
			return errNameTaken
		}
		return nil
	}

	base, err := netlink.LinkByName(v.Base)
	if _, missing := errors.AsType[netlink.LinkNotFoundError](err); missing {
		return nil
	}
	if err != nil {
		return err
	}

	return netlink.LinkAdd(v.newLink(base))
}
