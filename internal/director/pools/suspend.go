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

	here := map[netip.Addr]bool{}
	for _, a := range all {
		if prefix, err := netip.ParsePrefix(a.String()); err == nil {
			here[prefix.Addr().Unmap()] = true
		}
	}

	return here, nil
}

// updateSuspended implements ha_suspend: a virtual server's checks run only while one of its VIPs is on this host.
// Suspended servers keep their last state. It reports whether any pool was suspended or resumed.
func (d *Director) updateSuspended() (changed bool) {
	var here map[netip.Addr]bool
	for _, p := range d.pools {
		if !p.vs.HASuspend {
			continue
		}

		if here == nil {
			var err error
			if here, err = d.options.Addresses(); err != nil {
				d.host.Log.Error("ha_suspend: can't read this host's addresses, so no check is suspended or resumed", "error", err)
				return changed
			}
		}

		if suspended := !hasLocalVIP(p.vs, here); suspended != p.suspended {
			p.suspended = suspended
			changed = true

			e := status.Event{
				Kind:          status.KindCheck,
				VirtualServer: p.vs.Name,
				State:         "RESUMED",
				Message:       "Activating the checks of VS " + p.vs.Name + ": its address is here",
			}

			if suspended {
				e.State = "SUSPENDED"
				e.Message = "Suspending the checks of VS " + p.vs.Name + ": none of its addresses is on this host"
			}

			d.emit(slog.LevelInfo, e)
		}
	}

	return changed
}

func hasLocalVIP(v *config.VirtualServer, here map[netip.Addr]bool) bool {
	for _, k := range v.Services {
		if k.Mark != 0 || here[k.Addr.Addr()] {
			return true
		}
	}
	return false
}
