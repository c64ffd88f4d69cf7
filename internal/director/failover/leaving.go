package failover

import (
	"maps"
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/net/vrrp"
)

// announceTime is how long a new MASTER may take from its first advert until all clients send to
// it. It is under a second, so that a dropped SYN is retransmitted only once.
const announceTime = 700 * time.Millisecond

// noteLeaving records until when clients may still send here, if a virtual router has ceased to be
// MASTER. The runner calls it before the VIPs go on standby.
func (m *Manager) noteLeaving(c vrrp.Change) {
	if c.Group || c.From != vrrp.Master || c.To == vrrp.Master {
		return
	}

	m.mu.Lock()
	defer m.mu.Unlock()

	maps.DeleteFunc(m.leaving, func(_ netip.Addr, until time.Time) bool { return until.Before(c.At) })
	for _, vip := range m.vipsByName[c.Name] {
		m.leaving[vip] = c.At.Add(c.Vacancy + announceTime)
	}
}
