package doctor

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"strconv"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs/firewall"
	"github.com/drover-lvs/drover/internal/sys/sysctl"
)

// leftToPeer reports whether VRRP leaves the VIP to another director. The owner of the addresses
// keeps them in any state.
func (s vipState) leftToPeer() bool {
	r := s.router
	if r == nil || r.IsOwner() {
		return false
	}

	return r.State == status.StateBackup || r.State == status.StateFault
}

// findExposed marks the VIPs that VRRP leaves to another director, but that this host answers ARP
// for without having them on that link. Linux does so for each local IPv4 address: on lo, on a
// dummy device, or from "ip route add local".
func (f *Facts) findExposed(answersARP func(vip netip.Addr, device string) bool) {
	for vip, state := range f.vips {
		if !state.leftToPeer() || !vip.Is4() {
			continue
		}

		if f.Host.Holds(vip) || f.Host.routes[vip].local {
			device := cmp.Or(f.Host.networkOf(vip).Interface, state.instance.Interface)
			state.exposed = f.Host.links[device].arp && answersARP(vip, device)
			f.vips[vip] = state
		}
	}
}

// answersARP reports whether neither arp_ignore nor a firewall rule hides a local address on a
// device. The Host remembers a rule that does, because reading the rules runs a program.
func (h *Host) answersARP(vip netip.Addr, device string) bool {
	const timeout = 3 * time.Second
	ignore := 0
	for _, name := range []string{"all", device} {
		text, _ := sysctl.Get("net/ipv4/conf/" + name + "/arp_ignore")
		n, _ := strconv.Atoi(text)
		ignore = max(ignore, n)
	}

	if slices.Contains([]int{1, 2, 8}, ignore) || h.filtered[vip] {
		return false
	}

	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()

	h.filtered[vip], _ = firewall.ReadARP(ctx).Hide(vip, device)
	return !h.filtered[vip] && ctx.Err() == nil
}
