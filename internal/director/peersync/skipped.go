package peersync

import (
	"cmp"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
)

// needsOptions reports whether a configuration has connections that 0.2.0 skips: connections with FULLNAT or the SYN
// proxy.
func needsOptions(c *config.Config) bool {
	return slices.ContainsFunc(c.VirtualServers, func(v config.VirtualServer) bool {
		return v.Template.Flags&lvs.SynProxy != 0 || len(v.FullNATServers()) > 0
	})
}

// skipWatch finds the old peers that skip such connections. The hellos of 0.2.0 and 0.3.0 look
// alike, so it goes by the size of their tables.
type skipWatch struct {
	mu    sync.Mutex // protects since
	since map[netip.AddrPort]time.Time
}

// mark sets SkipsSince for each old peer whose table is too small to hold half of our open
// connections with options. It reads the services only if such a peer has fewer entries than we do.
func (w *skipWatch) mark(now time.Time, s *status.SyncStatus, services func() ([]lvs.ServiceState, error)) {
	w.mu.Lock()
	defer w.mu.Unlock()

	since := map[netip.AddrPort]time.Time{}
	for i := range s.Peers {
		p := &s.Peers[i]
		if !p.Old || !p.HasOurs || p.Connections >= s.Connections {
			continue
		}

		all, _ := services() // the doctor reports a data path that can't be read
		if open, optioned := countOpen(all); optioned > 0 && 2*(open-p.Connections) >= optioned {
			p.SkipsSince = cmp.Or(w.since[p.Address], now)
			since[p.Address] = p.SkipsSince
		}
	}

	w.since = since
}

// countOpen returns the number of established connections, and of those among them that need options.
func countOpen(services []lvs.ServiceState) (open, optioned int) {
	for i := range services {
		for _, d := range services[i].Destinations {
			open += int(d.ActiveConns)
			if d.Forwarding == lvs.FullNAT || services[i].Flags&lvs.SynProxy != 0 {
				optioned += int(d.ActiveConns)
			}
		}
	}

	return open, optioned
}
