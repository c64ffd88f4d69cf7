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
func (r *Manager) updateAlarms(vips []VIP, mismatched []netip.Addr, err error) {
	r.mu.Lock()
	instances := r.instances
	r.mu.Unlock()

	now := time.Now()
	alarms := map[string]vrrp.Alarm{}
	for i := range instances {
		if text := describeMismatch(&instances[i], vips, mismatched); text != "" && err != nil {
			alarms[instances[i].Name] = vrrp.Alarm{Problem: vrrp.DataPath, Since: now, What: text, Advice: err.Error()}
		}
	}

	before := r.vipState.setAlarms(alarms)
	for i := range instances {
		in := &instances[i]
		a, is := alarms[in.Name]
		was, had := before[in.Name]
		if is == had {
			continue
		}
		if had {
			a, a.Over = was, true
		}

		r.queueChange(vrrp.Change{At: now, Name: in.Name, Priority: in.Priority, Why: a.Advice, Alarm: &a})
	}
}

// setAlarms replaces the alarms and returns the previous ones. An alarm that continues keeps its start time.
func (b *vipState) setAlarms(alarms map[string]vrrp.Alarm) (before map[string]vrrp.Alarm) {
	b.mu.Lock()
	defer b.mu.Unlock()

	for name, a := range alarms {
		if was, had := b.alarms[name]; had {
			a.Since = was.Since
			alarms[name] = a
		}
	}

	before = b.alarms
	b.alarms = maps.Clone(alarms)
	return before
}

// withAlarms adds the data path alarms to the status of the virtual routers.
func (b *vipState) withAlarms(all []vrrp.Status) []vrrp.Status {
	b.mu.Lock()
	defer b.mu.Unlock()

	for i := range all {
		if a, is := b.alarms[all[i].Name]; is {
			all[i].Alarms = append(all[i].Alarms, a)
		}
	}

	return all
}

// describeMismatch returns a sentence on which of a virtual router's VIPs have the wrong state in
// the data path, or "" if none has.
func describeMismatch(in *vrrpconf.Instance, vips []VIP, mismatched []netip.Addr) string {
	var here, away []netip.Addr
	for _, v := range vips {
		is := func(x vrrpconf.VIP) bool { return x.Prefix.Addr() == v.Addr }
		switch {
		case !slices.Contains(mismatched, v.Addr) || !slices.ContainsFunc(slices.Concat(in.VIPs, in.Excluded), is):
		case v.Standby:
			away = append(away, v.Addr)
		default:
			here = append(here, v.Addr)
		}
	}

	switch {
	case len(here) > 0:
		return "this host is MASTER, but its data path has a wrong state for " + joinAddrs(here)
	case len(away) > 0:
		return "this host is not MASTER, but its data path has a wrong state for " + joinAddrs(away)
	}

	return ""
}

func joinAddrs(vips []netip.Addr) string {
	var all []string
	for _, v := range vips {
		all = append(all, v.String())
	}
	return strings.Join(all, " ")
}
