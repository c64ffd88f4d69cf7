//go:build wrongclock

package cluster

import (
	"encoding/json"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/cluster/lock"
	"github.com/drover-lvs/drover/test/binary/clock"
)

// TestSlowWrongClocks makes the machines' clocks jump while a contender holds the lock. It needs a
// drover that was built with this file's tag.
func TestSlowWrongClocks(t *testing.T) {
	const year = 365 * 24 * time.Hour
	s := newLockSite(t)

	// Certificates allow for a day, so the site must go on. Each machine jumps both ways, and so etcd's leader does.
	for i, by := range []time.Duration{10 * time.Hour, -10 * time.Hour} {
		s.try(uint64(i), func() {
			defer s.pin(s.contenders[i])()
			s.shiftClocks(by, -by, by/2, -by/2)
			s.Machines[3].wantClock(-by / 2)
			defer s.faulty[i].Unplug()()
			s.awaitGrants(s.contenders[3])
		})
	}

	// A machine that boots in another year may drop out. The others must go on, and it must return
	// when its clock is set.
	for i, ahead := range [][]time.Duration{{year, 0}, {-year, 0}, {0, year}, {0, -year}} {
		s.shiftClocks(0, 0, 0, 0)
		s.try(uint64(2+i), func() {
			m := s.Machines[i/2]
			m.StopAgent(syscall.SIGTERM)
			s.shiftClocks(ahead...)
			m.StartAgent()
			time.Sleep(lock.TTL / 2) // the length of the fault
			s.awaitGrants(s.contenders[3])
			s.shiftClocks(0, 0)
			s.awaitGrants(s.contenders...)
		})
	}

	s.Settle()
}

// shiftClocks sets how far ahead the clocks of the first machines are.
func (s *Site) shiftClocks(ahead ...time.Duration) {
	for i, d := range ahead {
		s.Must(clock.Shift(s.Machines[i].clockFile(), d))
	}
}

// wantClock checks the time that the machine writes into a lock.
func (m *Machine) wantClock(ahead time.Duration) {
	m.site.t.Helper()

	var holders []lock.Holder
	m.site.Must(json.Unmarshal([]byte(m.Run("drover lock clock -- drover locks --json")), &holders))

	own := holders[slices.IndexFunc(holders, func(h lock.Holder) bool { return h.Name == "clock" })]
	if got := time.Until(own.Since); (got - ahead).Abs() > limit {
		m.site.t.Fatalf("the clock of %s is %v ahead, want %v", m.Name, got, ahead)
	}
}
