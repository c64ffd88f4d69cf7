package failover

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

// Status returns the VRRP section of the status snapshot.
func (m *Manager) Status() any {
	excluded := m.excludedVIPs()

	var all []status.RouterStatus
	for _, s := range m.vipState.withAlarms(m.runner.Status()) {
		router := routerStatus(&s)
		router.Excluded = excluded[s.Name]
		router.FailingScripts = m.trackers.failingScripts(s.Name)
		all = append(all, router)
	}

	failed := setupErrors(m.announcer.Problems())
	unread := m.trackers.unreadFiles()

	return status.Section(func(s *status.Snapshot) {
		s.VRRP = all
		s.SetupErrors = failed
		s.LeftOut = slices.Concat(s.LeftOut, unread) // the pools have already added their entries
		s.Unsynced = len(all) > 0 && len(s.VirtualServers) > 0 && s.Sync == nil
	})
}

// excludedVIPs returns the addresses of virtual_ipaddress_excluded, by instance.
func (m *Manager) excludedVIPs() map[string][]netip.Addr {
	m.mu.Lock()
	defer m.mu.Unlock()

	excluded := map[string][]netip.Addr{}
	for i := range m.instances {
		in := &m.instances[i]
		for _, vip := range in.Excluded {
			excluded[in.Name] = append(excluded[in.Name], vip.Prefix.Addr())
		}
	}

	return excluded
}

func routerStatus(r *vrrp.Status) status.RouterStatus {
	s := status.RouterStatus{
		Name:      r.Name,
		Interface: r.Interface,
		VRID:      r.VRID,
		Version:   r.Settings.Version,
		State:     r.State.String(),
		Since:     r.Since,
		Base:      r.Settings.Priority,
		Priority:  r.Priority,
		Advert:    r.Settings.Interval.Seconds(),
		Addresses: r.Addresses,
		SyncGroup: r.SyncGroup,
		Faults:    r.Faults,
		Counters: map[string]uint64{
			"received":               r.Stats.Received,
			"sent":                   r.Stats.Sent,
			"became_master":          r.Stats.BecameMaster,
			"released_master":        r.Stats.ReleasedMaster,
			"priority_zero_received": r.Stats.ZeroReceived,
			"priority_zero_sent":     r.Stats.ZeroSent,
		},
	}

	if r.Source.IsValid() {
		s.Source = r.Source.String()
	}

	for kind, n := range r.Stats.Faults {
		s.Counters["wrong_"+strings.ReplaceAll(string(kind), " ", "_")] = n
	}

	for _, a := range r.Alarms {
		s.Alarms = append(s.Alarms, status.AlarmStatus{
			Problem:  a.Problem,
			Since:    a.Since,
			What:     a.What,
			Advice:   a.Advice,
			Mismatch: a.Mismatch,
		})
	}

	if r.Handover.Active {
		s.Handover = &status.StandStatus{Until: r.Handover.Until}
	}

	if r.LastAdvert.Addr.IsValid() {
		s.LastAdvert = &status.RivalStatus{
			From:     r.LastAdvert.Addr,
			Priority: r.LastAdvert.Priority,
			At:       r.LastAdvert.At,
		}
	}

	return s
}
