package slots

import (
	"hash/maphash"
	"io"
	"net/netip"
	"sync/atomic"
	"time"
)

// A Conn is a client's connection.
type Conn interface {
	io.Closer
	// Sending reports whether the client has yet to acknowledge some bytes. Closing could then cut a response off.
	Sending() bool
}

// A Slot is one connection's place in a Limiter. Its methods take no lock, as each request calls them.
type Slot struct {
	conn      Conn
	acquired  time.Time
	source    atomic.Uint64 // a hash of the client's address, never 0
	requests  atomic.Int32  // in progress; without one, the connection is idle
	idleSince atomic.Int64  // nanoseconds after acquired
}

var seed = maphash.MakeSeed()

// SetClient sets the address that the connection counts for. An IPv6 address counts for its /64.
func (s *Slot) SetClient(addr netip.Addr) {
	network := addr.As16()
	if addr.Unmap().Is6() {
		clear(network[8:])
	}
	s.source.Store(maphash.Comparable(seed, network) | 1)
}

// Begin records that a request's whole header has arrived. Until End, the connection is busy, and is never evicted.
func (s *Slot) Begin() { s.requests.Add(1) }

// End records that a request's handler is done. With renew, the connection's grace begins again.
func (s *Slot) End(renew bool) {
	if renew {
		s.idleSince.Store(int64(time.Since(s.acquired)))
	}
	s.requests.Add(-1)
}

func (s *Slot) busy() bool { return s.requests.Load() > 0 }
