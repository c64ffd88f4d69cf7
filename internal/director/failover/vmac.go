package failover

import (
	"slices"

	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/announce"
)

// addVMAC adds the virtual router's VMAC (a macvlan on the parent interface "base") to the
// resources, unless they have it already. It returns the VMAC's name.
func addVMAC(res *announce.Resources, in *vrrpconf.Instance, base string) string {
	v := announce.VMAC{Name: in.VMAC.On[base], Base: base, MAC: in.VirtualMAC(), IPv6: in.Family == lvs.IPv6}
	if !slices.Contains(res.VMACs, v) {
		res.VMACs = append(res.VMACs, v)
	}
	return v.Name
}

// vmacMetric is above the metrics that network managers give to an interface's routes;
// NetworkManager's reach 20,000 and more.
const vmacMetric = 65535

// metricOn returns the metric for the route to a VIP's network on a VMAC, or 0 if the VMAC needs no
// such route. The kernel refuses a route with "via GATEWAY dev VMAC" unless the VMAC has a route to
// the gateway. The high metric keeps the host's own packets on the parent interface.
func metricOn(vmac string, routes []vrrpconf.Route) int {
	for i := range routes {
		if slices.Contains(routes[i].Args, vmac) {
			return vmacMetric
		}
	}
	return 0
}
