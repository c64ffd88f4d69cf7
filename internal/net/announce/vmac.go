package announce

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// A VMAC is a macvlan interface that holds a virtual router's addresses under its virtual MAC
// address, so that the MAC moves with them (RFC 9568, Section 7.3). It exists only while this host
// is MASTER; otherwise a BACKUP would also accept frames that a switch floods.
type VMAC struct {
	Name, Base string
	MAC        [6]byte
	IPv6       bool
	// IPVLAN makes it an ipvlan interface of this mode: "bridge", "private" or "vepa". That has the
	// MAC address of its parent, so a BACKUP may have it too.
	IPVLAN string
}

var errNameTaken = errors.New("another interface has this name")

func (v *VMAC) matches(link netlink.Link) bool {
	if v.IPVLAN != "" {
		return link.Type() == "ipvlan"
	}
	return link.Type() == "macvlan" && bytes.Equal(link.Attrs().HardwareAddr, v.MAC[:])
}

// isVMAC reports whether link is some virtual router's VMAC.
func isVMAC(link netlink.Link) bool {
	mac := link.Attrs().HardwareAddr
	return link.Type() == "macvlan" && len(mac) == 6 && bytes.HasPrefix(mac, []byte{0, 0, 0x5e, 0})
}

// SetVMACs deletes the VMAC interfaces in the first list, and sets up the VMACs in the second. It returns a result
// for each.
func (h *Host) SetVMACs(remove, add []VMAC) (removed, added []Result) {
	remove = h.withRealBases(remove)
	add = h.withRealBases(add)
	removed = h.deleteVMACs(remove)
	added = make([]Result, len(add))
	for i := range add {
		v := &add[i]
		added[i] = h.ensureVMAC(v)
		if added[i].Err != nil {
			added[i].Err = fmt.Errorf("set up the VMAC %s on %s: %w", v.Name, v.Base, added[i].Err)
		}
	}

	if len(remove) > 0 {
		if err := h.restoreParents(add); err != nil {
			removed[0].Err = errors.Join(removed[0].Err, err)
		}
	}

	return removed, added
}

// withRealBases returns a copy of the list, in which each parent interface has its real name.
func (h *Host) withRealBases(all []VMAC) []VMAC {
	all = slices.Clone(all)
	for i := range all {
		all[i].Base = h.realName(all[i].Base)
	}
	return all
}

// ensureVMAC creates a VMAC or takes over the one that exists, and corrects its settings.
func (h *Host) ensureVMAC(v *VMAC) (r Result) {
	base, err := h.link(v.Base)
	if err != nil {
		return Result{Err: err}
	}

	link, err := h.link(v.Name)
	if err == nil && !v.matches(link) {
		return Result{Err: errNameTaken}
	}
	if err == nil {
		h.adopt(v, link)

		if !isUsable(link, base) {
			h.forget(v.Name)
			err = netlink.LinkDel(link)
			if err == nil {
				err = errNoInterface
			}
		}
	}

	if errors.Is(err, errNoInterface) {
		link, err = h.createVMAC(v, base)
		r.Changed = err == nil
	}
	if err == nil {
		err = h.configure(v, link)
	}
	if err == nil && link.Attrs().Flags&net.FlagUp == 0 { // only now, or it would answer ARP for the whole host
		h.forget(v.Name)
		err = netlink.LinkSetUp(link)
		if after, err := netlink.LinkByName(v.Base); err == nil && after.Attrs().Promisc > base.Attrs().Promisc {
			h.forget(v.Base)
			r.Note = fmt.Sprintf("%s can't filter by a second MAC address: while %s exists, it receives all frames (promiscuous mode)",
				v.Base, v.Name)
		}

		r.Changed = err == nil
	}

	r.Err = err
	return r
}

// isUsable reports whether an existing VMAC has the right parent, and is an L2 ipvlan or a macvlan in bridge mode.
// keepalived's private mode won't do: it hides frames with the VMAC's source MAC from the parent interface, and another
// MASTER's adverts are such frames.
func isUsable(link, base netlink.Link) bool {
	parent := base.Attrs().Index
	if base.Type() == link.Type() { // the kernel makes the two siblings
		parent = base.Attrs().ParentIndex
	}

	if ipvlan, ok := link.(*netlink.IPVlan); ok {
		return ipvlan.Mode == netlink.IPVLAN_MODE_L2 && ipvlan.ParentIndex == parent
	}

	macvlan, ok := link.(*netlink.Macvlan)
	return ok && macvlan.Mode == netlink.MACVLAN_MODE_BRIDGE && macvlan.ParentIndex == parent
}

func (h *Host) createVMAC(v *VMAC, base netlink.Link) (netlink.Link, error) {
	if err := netlink.LinkAdd(v.newLink(base)); err != nil {
		return nil, err
	}

	link, err := h.link(v.Name)
	if err == nil {
		h.adopt(v, link)
	}

	return link, err
}

// maxDeletions is how many interfaces are deleted at a time. Each deletion waits tens of
// milliseconds in the kernel, and those waits overlap.
const maxDeletions = 64

// deleteVMACs deletes VMACs in parallel, and returns a result for each. It skips an unrelated interface that merely has
// a VMAC's name.
func (h *Host) deleteVMACs(all []VMAC) []Result {
	results := make([]Result, len(all))
	for at := 0; at < len(all); at += maxDeletions {
		var deletions sync.WaitGroup
		for i := at; i < min(at+maxDeletions, len(all)); i++ {
			v := &all[i]
			done := func(err error) {
				results[i].Changed = err == nil
				if err != nil && !isGone(err) && !errors.Is(err, errNoInterface) {
					results[i].Err = fmt.Errorf("delete the VMAC %s: %w", v.Name, err)
				}
			}

			link, err := h.link(v.Name)
			h.forget(v.Name)
			if err == nil && !v.matches(link) {
				err = errNoInterface
			}

			var handle *netlink.Handle
			if err == nil {
				h.adopt(v, link)
				handle, err = netlink.NewHandle(unix.NETLINK_ROUTE) // here, in this thread's namespace
			}

			delete(h.bases, v.Name)
			if err != nil {
				done(err)
				continue
			}

			deletions.Go(func() {
				defer handle.Close()
				done(handle.LinkDel(link))
			})
		}

		deletions.Wait()
	}

	return results
}
