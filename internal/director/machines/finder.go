package machines

import (
	"net/netip"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

const (
	// MostScanned bounds the entries of the connection table that one search reads.
	MostScanned = 1 << 16
	// After a scan, the finder rests for restFactor times its duration, within these bounds.
	restFactor  = 20
	leastRest   = 50 * time.Millisecond
	longestRest = 250 * time.Millisecond
)

// A finder looks requests up in the connection table. Callers that wait together share one scan.
type finder struct {
	scan func(yield func(lvs.Connection) bool) error

	scanning sync.Mutex // protects rested, and is held during a scan
	rested   time.Time
	mu       sync.Mutex // protects next
	next     *search
}

type flow struct {
	protocol        lvs.Protocol
	client, virtual netip.AddrPort
}

// A search is one scan. Until it begins, callers add their flows.
type search struct {
	servers map[flow]netip.Addr
	whole   bool // it has read the whole table
	done    chan struct{}
}

// of returns the clientcheck.Site.Find of a service.
func (f *finder) of(s *lvs.Service) func(netip.AddrPort, []netip.AddrPort) map[netip.AddrPort]netip.Addr {
	return func(to netip.AddrPort, clients []netip.AddrPort) map[netip.AddrPort]netip.Addr {
		if s.Protocol == lvs.UDP && s.Flags&lvs.OnePacket != 0 { // its datagrams leave no entries
			return nil
		}
		return f.find(s.Protocol, to, clients)
	}
}

// find looks the clients' connections up, in a scan that begins after the call.
func (f *finder) find(protocol lvs.Protocol, to netip.AddrPort, clients []netip.AddrPort) map[netip.AddrPort]netip.Addr {
	f.mu.Lock()
	first := f.next == nil
	if first {
		f.next = &search{servers: map[flow]netip.Addr{}, done: make(chan struct{})}
	}

	s := f.next
	for _, client := range clients {
		s.servers[flow{protocol, client, to}] = netip.Addr{}
	}
	f.mu.Unlock()

	if first {
		f.run(s)
	}

	<-s.done
	if !s.whole {
		return nil
	}

	servers := map[netip.AddrPort]netip.Addr{}
	for _, client := range clients {
		if server := s.servers[flow{protocol, client, to}]; server.IsValid() {
			servers[client] = server
		}
	}

	return servers
}

func (f *finder) run(s *search) {
	defer close(s.done)

	f.scanning.Lock()
	defer f.scanning.Unlock()

	<-time.After(time.Until(f.rested))

	f.mu.Lock()
	f.next = nil
	f.mu.Unlock()

	read := 0
	began := time.Now()

	err := f.scan(func(c lvs.Connection) bool {
		at := flow{c.Protocol, c.Client, c.Virtual}
		if _, wanted := s.servers[at]; wanted && c.Destination.Port() != 0 {
			s.servers[at] = c.Destination.Addr()
		}
		read++
		return read < MostScanned
	})

	s.whole = err == nil && read < MostScanned
	f.rested = time.Now().Add(min(max(restFactor*time.Since(began), leastRest), longestRest))
}
