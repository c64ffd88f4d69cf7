package failover

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/net/vrrp"
	"github.com/drover-lvs/drover/internal/sys/loop"
	"github.com/drover-lvs/drover/internal/sys/rtnl"
)

// anyInterface is the index under which hostLinks lists the addresses of all interfaces.
const anyInterface = 0

// hostLinks has the last complete lists of the host's interfaces and addresses. Each is nil until it has been read.
type hostLinks struct {
	links     map[string]*netlink.LinkAttrs
	addresses map[int][]netip.Addr // by interface index, or anyInterface
}

// read reloads the host's list of interfaces, of addresses, or both, as selected by the argument. A
// list that can't be read keeps its previous content.
func (h *hostLinks) read(kinds rtnl.Kind) error {
	var linkErr, addressErr error
	if kinds&rtnl.Link != 0 {
		linkErr = h.setLinks(rtnl.Links())
	}
	if kinds&rtnl.Address != 0 {
		addressErr = h.setAddresses(rtnl.Addresses(nil, netlink.FAMILY_ALL))
	}

	return errors.Join(linkErr, addressErr)
}

func (h *hostLinks) setLinks(all []netlink.Link, err error) error {
	if err != nil {
		return err
	}

	h.links = make(map[string]*netlink.LinkAttrs, len(all))
	for _, link := range all {
		a := link.Attrs()
		h.links[a.Name] = a
		for _, name := range a.AltNames {
			h.links[name] = a
		}
	}

	return nil
}

func (h *hostLinks) setAddresses(all []netlink.Addr, err error) error {
	if err != nil {
		return err
	}

	h.addresses = map[int][]netip.Addr{}
	for _, a := range all {
		addr, ok := netip.AddrFromSlice(a.IP)
		usable := a.Flags&(unix.IFA_F_TENTATIVE|unix.IFA_F_DADFAILED) == 0
		if ok && usable {
			h.addresses[a.LinkIndex] = append(h.addresses[a.LinkIndex], addr.Unmap())
			h.addresses[anyInterface] = append(h.addresses[anyInterface], addr.Unmap())
		}
	}

	return nil
}

// link returns an interface's state, or the whole host's if name is empty. The source address for adverts is the
// interface's first address that is not a VIP; for IPv6 it must be link-local.
func (h *hostLinks) link(name string, vips map[netip.Addr]bool) vrrp.Link {
	var l vrrp.Link
	switch a := h.links[name]; {
	case h.links == nil || h.addresses == nil:
		return vrrp.Link{Reason: "could not be read yet"}
	case name == "":
		l = vrrp.Link{Index: anyInterface, Up: true}
	case a == nil:
		return vrrp.Link{Reason: vrrp.LinkGone}
	case a.Flags&net.FlagUp == 0:
		l = vrrp.Link{Index: a.Index, Reason: "is down"}
	case a.Flags&net.FlagRunning == 0:
		l = vrrp.Link{Index: a.Index, Reason: "has no carrier"}
	default:
		l = vrrp.Link{Index: a.Index, Up: true}
	}

	for _, addr := range h.addresses[l.Index] {
		if vips[addr] {
			continue
		}

		l.All = append(l.All, addr)

		switch {
		case addr.Is4() && !l.IPv4.IsValid():
			l.IPv4 = addr
		case addr.IsLinkLocalUnicast() && addr.Is6() && !l.IPv6.IsValid():
			l.IPv6 = addr
		}
	}

	return l
}

const linksAndAddresses = rtnl.Link | rtnl.Address

// setLinks reads the interfaces for a new configuration.
func (t *trackers) setLinks() {
	t.delays.all = t.config.VRRP.Delays
	if len(t.tracks) > 0 {
		err := t.host.read(linksAndAddresses)
		t.readFailed("the interfaces", err)
	}

	t.debounceLinks()
}

// debounceLinks updates the effective state of each interface in use, applying interface_up_down_delays. It returns the
// time at which the next delay ends, or zero.
func (t *trackers) debounceLinks() (next time.Time) {
	names := t.used(func(track *vrrpconf.Track) []vrrpconf.Tracked { return track.Interfaces })
	for i := range t.config.VRRP.Instances {
		names[t.config.VRRP.Instances[i].Interface] = true
	}

	t.links = make(map[string]vrrp.Link, len(names))
	for name := range names {
		link, until := t.delays.debounce(name, t.host.link(name, t.vips), time.Now())
		t.links[name] = link
		next = loop.Earlier(next, until)
	}

	return next
}

// linkRetryInterval is how soon the interfaces are read again after an error, and how often if they can't be watched.
const linkRetryInterval = 200 * time.Millisecond

// followLinks passes interface changes to the virtual routers, until ctx ends.
func (t *trackers) followLinks(ctx context.Context) {
	t.mu.Lock()
	host := t.host
	vips := t.vips
	unused := len(t.tracks) == 0
	t.mu.Unlock()

	if unused {
		return
	}

	// Ignore the VIPs: they are not part of a Link, and the kernel reports each renewal of their leases.
	w, err := rtnl.Watch(linksAndAddresses, func(c rtnl.Change) bool { return vips[c.Addr] })
	if err != nil {
		t.log.Warn("no notices from the kernel: interfaces are polled instead", "error", err)
	}
	defer w.Close()

	// The first round reads everything, because the host may have changed before the watch began.
	stale := linksAndAddresses
	for {
		// host is a copy, so it is read without the lock.
		err := host.read(stale)

		var next time.Time
		t.update(func() {
			if ctx.Err() != nil {
				// A reload has read newer lists.
				return
			}

			t.host = host
			t.readFailed("the interfaces", err)
			next = t.debounceLinks()
		})

		// After an error, or without notices from the kernel, the same lists are read again soon.
		if err == nil && w != nil {
			stale = 0
		} else {
			next = loop.Earlier(next, time.Now().Add(linkRetryInterval))
		}

		var due <-chan time.Time
		if !next.IsZero() {
			due = time.After(time.Until(next))
		}

		select {
		case <-ctx.Done():
			return
		case <-w.Changed():
		case <-due:
		}

		stale |= w.Take()
	}
}
