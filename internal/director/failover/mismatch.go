package failover

import (
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

// updateAlarms raises an alarm for each virtual router whose VIPs have the wrong state in the data
// path and could not be corrected. It clears the alarms that no longer apply.
func (m *Manager) updateAlarms(vips []VIP, mismatched []netip.Addr, err error) {
	m.mu.Lock()
	instances := m.instances
	m.mu.Unlock()

	now := time.Now()
	alarms := map[string]vrrp.Alarm{}
	for i := range instances {
		// Without an error, the update has corrected the mismatch.
		text := describeMismatch(&instances[i], vips, mismatched)
		if text != "" && err != nil {
			alarms[instances[i].Name] = vrrp.Alarm{Problem: vrrp.DataPath, Since: now, What: text, Advice: err.Error()}
		}
	}

	before := m.vipState.setAlarms(alarms)
	for i := range instances {
		in := &instances[i]
		a, raised := alarms[in.Name]
		previous, wasRaised := before[in.Name]
		if raised == wasRaised {
			continue
		}

		if wasRaised {
			a = previous
			a.Over = true
		}

		m.queueChange(vrrp.Change{At: now, Name: in.Name, Priority: in.Priority, Why: a.Advice, Alarm: &a})
	}
}

// setAlarms replaces the alarms and returns the previous alarms. An alarm that continues keeps its start time.
func (s *vipState) setAlarms(alarms map[string]vrrp.Alarm) (before map[string]vrrp.Alarm) {
	s.mu.Lock()
	defer s.mu.Unlock()

	for name, a := range alarms {
		if previous, ok := s.alarms[name]; ok {
			a.Since = previous.Since
			alarms[name] = a
		}
	}

	before = s.alarms
	s.alarms = maps.Clone(alarms)
	return before
}

// withAlarms adds the data path alarms to the status of the virtual routers.
func (s *vipState) withAlarms(all []vrrp.Status) []vrrp.Status {
	s.mu.Lock()
	defer s.mu.Unlock()

	for i := range all {
		if a, ok := s.alarms[all[i].Name]; ok {
			all[i].Alarms = append(all[i].Alarms, a)
		}
	}

	return all
}

// describeMismatch returns a sentence on which of a virtual router's VIPs have the wrong state in
// the data path, or "" if none has.
func describeMismatch(in *vrrpconf.Instance, vips []VIP, mismatched []netip.Addr) string {
	var active, standby []netip.Addr
	for _, v := range vips {
		if !slices.Contains(mismatched, v.Addr) || !hasVIP(in, v.Addr) {
			continue
		}

		if v.Standby {
			standby = append(standby, v.Addr)
		} else {
			active = append(active, v.Addr)
		}
	}

	switch {
	case len(active) > 0:
		return "this host is MASTER, but its data path has a wrong state for " + joinAddrs(active)
	case len(standby) > 0:
		return "this host is not MASTER, but its data path has a wrong state for " + joinAddrs(standby)
	}

	return ""
}

// hasVIP reports whether addr is a VIP of the instance, whether its adverts list the VIP or not.
func hasVIP(in *vrrpconf.Instance, addr netip.Addr) bool {
	hasAddr := func(v vrrpconf.VIP) bool { return v.Prefix.Addr() == addr }
	return slices.ContainsFunc(in.VIPs, hasAddr) || slices.ContainsFunc(in.Excluded, hasAddr)
}

func joinAddrs(vips []netip.Addr) string {
	var all []string
	for _, v := range vips {
		all = append(all, v.String())
	}
	return strings.Join(all, " ")
}
