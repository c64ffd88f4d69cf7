package failover

import (
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/net/announce"
)

// KeepLocal names the local addresses that connections still need, although the configuration no longer has them. They
// stay on their interfaces, because servers on that network reply only while ARP or NDP is answered. Call it before
// the Set that removes them.
func (m *Manager) KeepLocal(needed []netip.Addr) { m.localMover.setNeeded(needed) }

func (m *localMover) setNeeded(needed []netip.Addr) {
	m.mu.Lock()
	defer m.mu.Unlock()

	m.needed = needed

	before := len(m.removed)
	m.removed = m.stillNeeded(m.removed)
	if len(m.removed) != before {
		m.announce()
	}
}

// stillNeeded returns the addresses that connections need, and that no resource of the configuration has.
func (m *localMover) stillNeeded(addresses []announce.Address) (needed []announce.Address) {
	for _, a := range addresses {
		if slices.Contains(m.needed, a.Prefix.Addr()) && !m.configured(a.Prefix.Addr()) {
			needed = append(needed, a)
		}
	}
	return needed
}

func (m *localMover) configured(addr netip.Addr) bool {
	hasAddr := func(a announce.Address) bool { return a.Prefix.Addr() == addr }

	for i := range m.resources {
		if slices.ContainsFunc(m.resources[i].Addresses, hasAddr) {
			return true
		}
	}
	return false
}

// staticAddresses returns the addresses that the host holds in any state of VRRP, including the removed addresses.
func (m *localMover) staticAddresses() []announce.Address {
	for i := range m.resources {
		if m.resources[i].Name == staticName {
			return slices.Concat(m.resources[i].Addresses, m.removed)
		}
	}
	return nil
}

// announce passes the resources and the removed addresses to the announcer.
func (m *localMover) announce() {
	resources := slices.Clone(m.resources)
	for i := range resources {
		if resources[i].Name == staticName {
			resources[i].Addresses = m.staticAddresses()
		}
	}

	m.announcer.Set(resources)
}
