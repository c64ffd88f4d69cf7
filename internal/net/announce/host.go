package announce

import (
	"errors"
	"fmt"
	"sync"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/sys/rtnl"
)

// The protocol numbers that mark which program added an address, a route or a rule (rtnetlink(7)). Ours differs from
// keepalived's, so that we can remove all that a dead director has left, without touching a keepalived on the same
// host.
const (
	ownProtocol        = 68 // unassigned in linux/rtnetlink.h
	keepalivedProtocol = "18"
)

// Host implements Kernel with the real kernel, in the network namespace of the calling thread. Its zero value is ready
// to use.
type Host struct {
	watcher  *rtnl.Watcher
	frames   int                // the packet socket; 0 until it is needed
	bases    map[string]string  // the parent of each VMAC that exists
	parents  map[string]string  // the old sysctls of each parent that we have changed, such as "arp_ignore=0"
	macs     map[Address]string // the MAC of each address's interface, as Add last saw it
	hostsOwn map[Address]bool   // for each Static address, whether the host had it before its first Add

	mu    sync.Mutex              // protects links
	links map[string]netlink.Link // the interfaces that were looked up since the last change of any
}

// Watch implements Kernel: it signals when something may have been removed from the host. It
// ignores added addresses and rules; otherwise each renewal of a VIP's lifetime would signal,
// because it looks like a new address. Added routes do signal: "ip route replace" removes a route
// without a separate notification.
func (h *Host) Watch() (changed <-chan struct{}, err error) {
	h.watcher, err = rtnl.Watch(rtnl.Link|rtnl.Address|rtnl.Route|rtnl.Rule, func(c rtnl.Change) bool {
		return c.Kind&(rtnl.Address|rtnl.Rule) != 0 && !c.Deleted
	})
	return h.watcher.Changed(), err
}

// TakeChanges implements Kernel: it reports whether a link, address, route or rule may have been removed since the last
// call. Unless Watch has succeeded, it can't know, and always returns true.
func (h *Host) TakeChanges() bool {
	kinds := h.watcher.Take()
	if h.watcher == nil || kinds&rtnl.Link != 0 {
		h.mu.Lock()
		defer h.mu.Unlock()
		clear(h.links)
	}

	return h.watcher == nil || kinds != 0
}

// IsDown implements Kernel.
func (h *Host) IsDown(device string) bool {
	link, err := h.link(device)
	return err == nil && link.Attrs().RawFlags&unix.IFF_UP == 0
}

// Close releases the sockets.
func (h *Host) Close() {
	h.watcher.Close()
	if h.frames != 0 {
		unix.Close(h.frames)
	}
	h.watcher = nil
	h.frames = 0
}

var errNoInterface = errors.New("there is no such interface")

// link looks up a network interface by name, and caches it. It returns errNoInterface if the kernel
// reports that there is no such interface, and another error if the lookup itself fails.
func (h *Host) link(name string) (netlink.Link, error) {
	h.mu.Lock()
	defer h.mu.Unlock()

	if link := h.links[name]; link != nil {
		return link, nil
	}

	link, err := netlink.LinkByName(name)
	if errors.As(err, new(netlink.LinkNotFoundError)) {
		return nil, errNoInterface
	}
	if err != nil {
		return nil, fmt.Errorf("look up the interface: %w", err)
	}
	if h.links == nil {
		h.links = map[string]netlink.Link{}
	}

	h.links[name] = link
	return link, nil
}

// forget removes an interface from the Host's cache of interface lookups. Call it after changing the interface.
func (h *Host) forget(name string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.links, name)
}

// realName returns the name under which an interface has its sysctls. The argument may be an
// alternative name (altname), which netlink accepts and /proc does not. If the lookup fails,
// realName returns its argument.
func (h *Host) realName(name string) string {
	if link, err := h.link(name); err == nil {
		return link.Attrs().Name
	}
	return name
}

// ipv4Setting returns the name of an interface's sysctl. device must be its real name.
func ipv4Setting(device, name string) string { return "net/ipv4/conf/" + device + "/" + name }
