package datapath

import (
	"math"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

// A Scan selects one page of the connection table. A connection never changes its slot, so consecutive scans see it
// once.
type Scan struct {
	After   uint32          // the slot at which the scan before ended; 0: from the beginning
	Slots   uint32          // how many to read at most; free ones don't count
	Service *lvs.ServiceKey // only connections to the servers that this service has; nil: all
}

// ScanConnections calls yield for each connection and persistence template that s selects, until
// yield returns false. It does not collect them in memory. To continue, pass the result "next" as
// Scan.After; it is 0 at the end of the connection table. It returns lvs.ErrNoService for an
// unknown service.
func (t *Table) ScanConnections(s Scan, yield func(lvs.Connection) bool) (next uint32, err error) {
	servers := map[uint32]bool{}
	if s.Service != nil {
		_, service, err := t.find(*s.Service)
		if err != nil {
			return 0, err
		}

		for _, e := range t.list(service.Block) {
			servers[e.slot()] = true
		}
	}

	return t.scan(s.After, s.Slots, func(_ *directorConn, entry connCopy, now uint32) bool {
		if s.Service != nil && !servers[entry.Dest] {
			return true
		}
		return yield(t.connection(&entry, now))
	})
}

// EachIdle calls yield for each connection and persistence template, with the time since its last packet, until yield
// returns false.
func (t *Table) EachIdle(yield func(c lvs.Connection, idle time.Duration) bool) error {
	_, err := t.scan(0, math.MaxUint32, func(_ *directorConn, entry connCopy, now uint32) bool {
		return yield(t.connection(&entry, now), time.Duration(max(int32(now-entry.Seen), 0))*time.Millisecond)
	})
	return err
}

// eachConnection calls f for each live entry of the connection table. f gets a pointer to the
// entry, which the BPF programs may be changing, a consistent copy of it, and the data path's
// clock.
func (t *Table) eachConnection(f func(c *directorConn, entry connCopy, now uint32)) error {
	_, err := t.scan(0, math.MaxUint32, func(c *directorConn, entry connCopy, now uint32) bool {
		f(c, entry, now)
		return true
	})
	return err
}

// scan calls f for the live entries of the connection table, starting after the slot "after". It reads at most "slots"
// entries, and stops when f returns false. It returns the last slot that it read, or 0 at the end of the table.
func (t *Table) scan(after, slots uint32, f func(c *directorConn, entry connCopy, now uint32) bool) (uint32, error) {
	conns, err := mapEntries(t.maps)
	if err != nil {
		return 0, err
	}
	defer conns.close() //nolint:errcheck // nothing to lose

	now := atomic.LoadUint32(&t.control.at(0).Now)
	for i := range conns.used(after) {
		if slots == 0 {
			return after, nil
		}

		after = i
		slots--
		entry, live := t.readConn(conns.at(i), i)

		if err := t.followGrowth(); err != nil {
			return 0, err
		}

		if live && !f(conns.at(i), entry, now) {
			slots = 0
		}
	}

	return 0, nil
}

// firstConnection returns the first entry of the connection table for which matches returns true, or nil.
func (t *Table) firstConnection(matches func(lvs.Connection) bool) (found *lvs.Connection, err error) {
	_, err = t.ScanConnections(Scan{Slots: math.MaxUint32}, func(c lvs.Connection) bool {
		if matches(c) {
			found = new(c)
		}
		return found == nil
	})

	return found, err
}
