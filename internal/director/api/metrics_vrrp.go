package api

import (
	"net/netip"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// addressMaster lets alerts pair the directors of a virtual router. Names of instances and interfaces are each
// director's own, and a VRID is unique only on its network, but a VRID and a VIP together are the same on all of them.
var addressMaster = metric("vrrp_address_master", "For each VIP, 1 if its virtual router is MASTER.", "instance", "interface", "vrid", "address")

// collectRouterAddresses emits addressMaster for each VIP of r, after the given labels. It skips
// link-local VIPs, because every network may have the same ones.
func collectRouterAddresses(gauge func(*prometheus.Desc, float64, ...string), r *status.RouterStatus, labels []string) {
	for _, vip := range slices.Compact(slices.SortedFunc(slices.Values(r.Addresses), netip.Addr.Compare)) {
		if !vip.IsLinkLocalUnicast() {
			isMaster := r.State == status.StateMaster
			gauge(addressMaster, boolValue(isMaster), append(slices.Clone(labels), vip.String())...)
		}
	}
}
