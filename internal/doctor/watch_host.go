package doctor

import (
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/sys/namespace"
	"github.com/drover-lvs/drover/internal/sys/rtnl"
)

// hostInterval is how long a hostCache trusts its answer. The kernel sends no notice of an ICMP redirect.
const hostInterval = 10 * time.Second

// A hostCache keeps the host's links, addresses and routes for a Watch, until the kernel reports a change.
type hostCache struct {
	watcher *rtnl.Watcher // nil: each call reads
	host    atomic.Pointer[Host]
	readAt  time.Time
}

// isRenewal reports whether a notice only repeats an address, as comes each second for the VIPs of a MASTER.
func (c *hostCache) isRenewal(change rtnl.Change) bool {
	h := c.host.Load()
	return h != nil && change.Kind == rtnl.Address && !change.Deleted && h.onLink[linkAddress{change.Link, change.Addr}]
}

func (c *hostCache) read() (Host, error) {
	stale := c.watcher.Take() != 0 || c.host.Load() == nil || time.Since(c.readAt) > hostInterval
	if c.watcher == nil {
		c.watcher, _ = rtnl.Watch(rtnl.Link|rtnl.Address|rtnl.Route|rtnl.Rule|rtnl.Setting, c.isRenewal)
		stale = true
	}

	if stale {
		c.host.Store(nil)

		h, err := readHost()
		if err != nil {
			return h, err
		}

		c.readAt = time.Now()
		c.host.Store(&h)
	}

	h := *c.host.Load()
	h.Name = namespace.Machine()
	h.routes = map[netip.Addr]route{}

	return h, nil
}
