package datapath

import (
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

// maxTimeout is the longest timeout, in seconds: 194 days. A connection's entry has 24 bits for it in its state word.
const maxTimeout = 1<<24 - 1

// setDefaultTimeouts sets ip_vs's default timeouts.
func setDefaultTimeouts(c *directorControl) {
	c.Udp = uint32(lvs.DefaultTimeouts.UDP / time.Second)
	for state, timeout := range lvs.DefaultTCPTimeouts {
		c.Tcp[state] = uint32(timeout / time.Second)
	}
}

// Timeouts returns the three timeouts that ipvsadm --set changes.
func (t *Table) Timeouts() (lvs.Timeouts, error) {
	c := t.control.at(0)
	return lvs.Timeouts{
		TCP:    time.Duration(c.Tcp[lvs.StateEstablished]) * time.Second,
		TCPFin: time.Duration(c.Tcp[lvs.StateFinWait]) * time.Second,
		UDP:    time.Duration(c.Udp) * time.Second,
	}, nil
}

// A timeoutChange is a new value for one of the timeouts of ipvsadm --set.
type timeoutChange struct {
	to   time.Duration // 0: left as it is
	from *uint32       // seconds
}

func timeoutChanges(c *directorControl, to lvs.Timeouts) []timeoutChange {
	return []timeoutChange{
		{to.TCP, &c.Tcp[lvs.StateEstablished]},
		{to.TCPFin, &c.Tcp[lvs.StateFinWait]},
		{to.UDP, &c.Udp},
	}
}

func (c timeoutChange) apply() {
	if seconds := c.to / time.Second; seconds > 0 {
		atomic.StoreUint32(c.from, uint32(seconds))
	}
}

// SetTimeouts sets the global timeouts. A zero value leaves that timeout unchanged. As in ip_vs, a
// connection picks up the change with its next packet.
func (t *Table) SetTimeouts(to lvs.Timeouts) error {
	for _, change := range timeoutChanges(t.control.at(0), to) {
		if change.to/time.Second > maxTimeout {
			return lvs.ErrInvalidDestination
		}
	}

	return t.change(func(tx *transaction) error {
		for _, both := range [][2]*time.Duration{
			{&tx.timeouts.TCP, &to.TCP}, {&tx.timeouts.TCPFin, &to.TCPFin}, {&tx.timeouts.UDP, &to.UDP},
		} {
			if *both[1] >= time.Second {
				*both[0] = *both[1]
			}
		}

		return nil
	})
}
