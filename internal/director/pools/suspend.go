package pools

import (
	"fmt"
	"log/slog"
	"net"
	"net/netip"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// hostAddresses returns the addresses of this host's interfaces, without zones.
func hostAddresses() (map[netip.Addr]bool, error) {
	all, err := net.InterfaceAddrs()
	if err != nil {
		return nil, fmt.Errorf("list the addresses of this host: %w", err)
	}

	local := map[netip.Addr]bool{}
	for _, a := range all {
		if prefix, err := netip.ParsePrefix(a.String()); err == nil {
			local[prefix.Addr().Unmap()] = true
		}
	}

	return local, nil
}

// updateSuspended implements ha_suspend: a virtual server's checks run only while one of its VIPs is on this host.
// Suspended servers keep their last state. It reports whether any pool was suspended or resumed.
func (d *Director) updateSuspended() (changed bool) {
	var local map[netip.Addr]bool
	for _, p := range d.pools {
		if !p.vs.HASuspend {
			continue
		}

		// This function runs at every tick, so it lists the addresses only if a pool needs them.
		if local == nil {
			var err error
			local, err = d.options.Addresses()
			if err != nil {
				d.host.Log.Error("ha_suspend: can't read this host's addresses, so no check is suspended or resumed",
					"error", err)
				return changed
			}
		}

		if suspended := !hasLocalVIP(p.vs, local); suspended != p.suspended {
			p.suspended = suspended
			changed = true
			d.emitSuspended(p)
		}
	}

	return changed
}

// emitSuspended emits the event for a pool whose checks were suspended or resumed.
func (d *Director) emitSuspended(p *poolState) {
	e := status.Event{
		Kind:          status.KindCheck,
		VirtualServer: p.vs.Name,
		State:         "RESUMED",
		Message:       "Activating the checks of VS " + p.vs.Name + ": its address is here",
	}
	if p.suspended {
		e.State = "SUSPENDED"
		e.Message = "Suspending the checks of VS " + p.vs.Name + ": none of its addresses is on this host"
	}

	d.emit(slog.LevelInfo, e)
}

// hasLocalVIP reports whether this host has a VIP of the virtual server. A fwmark service has no VIP, and always counts.
func hasLocalVIP(v *config.VirtualServer, local map[netip.Addr]bool) bool {
	for _, k := range v.Services {
		if k.Mark != 0 || local[k.Addr.Addr()] {
			return true
		}
	}
	return false
}
