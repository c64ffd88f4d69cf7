package anycast

import (
	"net/netip"
	"slices"
	"time"

	"go4.org/netipx"
)

const (
	scanInterval = time.Second      // at least; a large table takes at most a tenth of a core
	orphanTime   = 10 * time.Second // for which a peer's local addresses may be missing, as in a restart
)

// scan starts to read the connection table if a route depends on its connections, or a peer's addresses have gone. That
// takes too long to hold p.mu, which the caller does.
func (p *Part) scan(peers map[netipx.IPRange]netip.Addr) {
	l := &p.local
	began := time.Now()
	gone := l.notePeers(peers, began)
	needsCounts := p.drain != nil || len(l.routes) > len(l.listed)
	countDue := needsCounts && l.gate.joined && !began.Before(l.countFrom)
	hasWork := countDue || len(gone) > 0
	if l.scanning || began.Before(l.scanAt) || !hasWork {
		return
	}

	for _, r := range gone {
		delete(l.peers, r)
	}

	l.scanning = true

	routes := l.routes // followLocal replaces it, and never changes it
	ours := func(a netip.Addr) bool {
		_, is := routes[a]
		return is
	}

	p.scans.Go(func() {
		var counted map[netip.Addr]int
		var err error
		if len(gone) > 0 {
			err = p.options.EndOrphans(func(a netip.Addr) bool {
				return slices.ContainsFunc(gone, func(r netipx.IPRange) bool { return r.Contains(a) }) &&
					!ownerOf(a, peers).IsValid() &&
					!ours(a)
			})
		} else {
			counted, err = p.options.CountOwned(ours)
		}

		p.mu.Lock()
		defer p.mu.Unlock()

		l.scanning = false
		l.scanAt = began.Add(max(scanInterval, 10*time.Since(began)))
		if err != nil {
			p.host.Log.Warn("can't read the connections of FULLNAT", "error", err)
			l.counts = nil
			l.scanAt = time.Now().Add(orphanTime)
		} else if counted != nil && !began.Before(l.countFrom) {
			l.counts = counted
		}

		p.notify()
	})
}

// notePeers records what the peers announce, and returns the ranges that none has for orphanTime.
func (l *localState) notePeers(peers map[netipx.IPRange]netip.Addr, now time.Time) (gone []netipx.IPRange) {
	if l.peers == nil {
		l.peers = map[netipx.IPRange]time.Time{}
	}

	for r := range peers {
		l.peers[r] = now
	}

	for r, at := range l.peers {
		if now.Sub(at) >= orphanTime {
			gone = append(gone, r)
		}
	}

	return gone
}
