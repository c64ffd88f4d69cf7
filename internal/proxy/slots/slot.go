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
	idleSince atomic.Int64  // nanoseconds after acquired, or busy
}

const busy = -1

var seed = maphash.MakeSeed()

// SetClient sets the address that the connection counts for. An IPv6 address counts for its /64.
func (s *Slot) SetClient(addr netip.Addr) {
	network := addr.As16()
	if addr.Unmap().Is6() {
		clear(network[8:])
	}
	s.source.Store(maphash.Comparable(seed, network) | 1)
}

// SetBusy records that a request's whole header has arrived. A busy connection is never evicted.
func (s *Slot) SetBusy() { s.idleSince.Store(busy) }

// SetIdle records that all responses are sent. A new connection is idle too.
func (s *Slot) SetIdle() { s.idleSince.Store(int64(time.Since(s.acquired))) }
