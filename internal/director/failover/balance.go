package failover

import (
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/net/announce"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

// A VIP is the state of a virtual IP address as the data path needs to know it.
type VIP struct {
	Addr    netip.Addr
	Standby bool          // another host is MASTER for it
	Lasts   time.Duration // how long this host answers for it without a renewal; 0 means as long as it has the address
	Leaving time.Duration // how long clients may still send here, after this host has given it up
}

// leaseOf returns how long a MASTER's VIPs stay valid without a renewal. That is an upper bound on
// how long backups wait for the virtual router's adverts before they take over.
func leaseOf(in *vrrpconf.Instance) time.Duration {
	return time.Duration(in.DownTimerAdverts+1) * in.Advert
}

// vipState records what was last written to the data path about VIPs, and any resulting alarms.
// Except for alarms, only the announcer's goroutine uses it.
type vipState struct {
	sent      []VIP           // VIPs on standby or with a lease, which must be reset once no router has them
	master    map[string]bool // virtual routers that were MASTER at the last update
	lastError string          // the last error logged

	mu     sync.Mutex // protects alarms
	alarms map[string]vrrp.Alarm
}

// updateDataPath tells the data path which VIPs are active here and which are on standby. Package
// announce, which adds and removes the addresses, calls it on each change, and at least every two seconds.
func (m *Manager) updateDataPath(all []announce.Ownership, changed bool) error {
	vips := m.vipsOf(all)
	if m.path.Balance == nil || len(vips) == 0 {
		return nil
	}

	state := &m.vipState
	master := map[string]bool{}
	tookOver := false
	for _, o := range all {
		master[o.Name] = o.Owned && o.Name != staticName
		tookOver = tookOver || master[o.Name] && !state.master[o.Name]
	}
	state.master = master

	// Peers may still have connections to sync, which must not be reset once the VIPs are active.
	if tookOver {
		m.awaitSync()
	}

	mismatched, err := m.path.Balance(vips, changed)
	if err == nil {
		isDefault := func(v VIP) bool { return !v.Standby && v.Lasts == 0 }
		state.sent = slices.DeleteFunc(slices.Clone(vips), isDefault)
	}

	m.logDataPath(mismatched, err)
	m.updateAlarms(vips, mismatched, err)

	return err
}

// vipsOf returns the state that each VIP should have in the data path: active here, or on standby.
// A VIP that no virtual router has any more is reset to the default state.
func (m *Manager) vipsOf(all []announce.Ownership) []VIP {
	// Each of the three steps overwrites the step before: default, standby, active.
	vips := map[netip.Addr]VIP{}
	for _, v := range m.vipState.sent {
		vips[v.Addr] = VIP{Addr: v.Addr}
	}

	m.mu.Lock()
	for addr := range m.vips {
		vips[addr] = VIP{Addr: addr, Standby: true, Leaving: max(time.Until(m.leaving[addr]), 0)}
	}
	m.mu.Unlock()

	for _, o := range all {
		if !o.Owned || o.Name == staticName {
			continue
		}

		for _, a := range o.Addresses {
			vips[a.Prefix.Addr()] = VIP{Addr: a.Prefix.Addr(), Lasts: o.Lasts}
		}
	}

	return slices.SortedFunc(maps.Values(vips), func(a, b VIP) int { return a.Addr.Compare(b.Addr) })
}

// logDataPath logs the result of a data path update: a new error, the recovery from one, or a
// mismatch that was corrected.
func (m *Manager) logDataPath(mismatched []netip.Addr, err error) {
	previous := m.vipState.lastError
	log := m.host.Log
	m.vipState.lastError = ""

	switch {
	case err != nil:
		m.vipState.lastError = err.Error()
		if m.vipState.lastError != previous {
			log.Error("can't tell the data path which VIPs to balance: trying again every second", "error", err)
		}
	case previous != "":
		log.Info("the data path knows again which VIPs to balance")
	case len(mismatched) > 0:
		log.Warn("the data path had a wrong state for VIPs, and was corrected", "vips", joinAddrs(mismatched))
	}
}

// VIPsAtStart returns the VIPs of a configuration's virtual routers, all on standby, as they are
// until their router becomes MASTER.
func VIPsAtStart(c *config.Config) (vips []VIP) {
	_, resources := routersOf(c, nil)
	for i := range resources {
		for _, a := range resources[i].Addresses {
			vips = append(vips, VIP{Addr: a.Prefix.Addr(), Standby: true})
		}
	}

	return vips
}
