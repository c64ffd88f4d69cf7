//go:build kernel61

package cards

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// A history is what the kernel has reported about a node's links and addresses.
type history struct {
	mutex     sync.Mutex
	addresses []string                 // all that were added
	downSince map[string]time.Time     // of the links without a carrier
	downFor   map[string]time.Duration // in all, up to each link's last return
}

// record keeps a node's history from now until the test ends.
func (n network) record(node string) *history {
	h := &history{downSince: map[string]time.Time{}, downFor: map[string]time.Duration{}}
	links := make(chan netlink.LinkUpdate)
	addresses := make(chan netlink.AddrUpdate)
	done := make(chan struct{})
	n.Cleanup(func() { close(done) })

	n.do(node, func() error { return netlink.LinkSubscribe(links, done) })
	go func() {
		for update := range links {
			h.noteLink(update.Attrs().Name, update.Flags&unix.IFF_LOWER_UP != 0)
		}
	}()

	n.do(node, func() error { return netlink.AddrSubscribe(addresses, done) })
	go func() {
		for update := range addresses {
			h.noteAddress(update.LinkAddress.IP.String())
		}
	}()

	return h
}

func (h *history) noteLink(name string, hasCarrier bool) {
	h.mutex.Lock()
	defer h.mutex.Unlock()

	since, wasDown := h.downSince[name]
	switch {
	case wasDown && hasCarrier:
		h.downFor[name] += time.Since(since)
		delete(h.downSince, name)
	case !wasDown && !hasCarrier:
		h.downSince[name] = time.Now()
	}
}

func (h *history) noteAddress(address string) {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	h.addresses = append(h.addresses, address)
}

func (h *history) hasHad(address netip.Addr) bool {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	return slices.Contains(h.addresses, address.String())
}

// outages returns for how long each link was without a carrier.
func (h *history) outages() string {
	h.mutex.Lock()
	defer h.mutex.Unlock()

	var parts []string
	for _, name := range slices.Sorted(maps.Keys(h.downFor)) {
		parts = append(parts, fmt.Sprintf("%s for %.1f s", name, h.downFor[name].Seconds()))
	}
	return strings.Join(parts, ", ")
}

// probe has the client try an address until stop is called, which returns the longest time between two answers. That
// also shows a short reset, which the kernel may not report, and the time that LACP takes afterwards.
func (n network) probe(address netip.Addr) (stop func() time.Duration) {
	var stopped atomic.Bool
	result := make(chan time.Duration, 1)

	go func() {
		var longest time.Duration
		for answered := time.Now(); !stopped.Load(); time.Sleep(50 * time.Millisecond) {
			reached := n.reaches("client", address)
			longest = max(longest, time.Since(answered))
			if reached {
				answered = time.Now()
			}
		}

		result <- longest
	}()

	return func() time.Duration {
		stopped.Store(true)
		return <-result
	}
}
