package failover

import (
	"errors"
	"log/slog"
	"slices"

	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/announce"
)

var errSharesParent = errors.New("use_vmac needs the same parent, which can't have both kinds")

// hasVMACOn reports whether any virtual router has a VMAC on the parent interface base.
func hasVMACOn(resources []announce.Resources, base string) bool {
	for i := range resources {
		if slices.ContainsFunc(resources[i].VMACs, func(v announce.VMAC) bool { return v.Base == base }) {
			return true
		}
	}

	return false
}

// ipvlanOf returns the interface of an instance with use_ipvlan.
func ipvlanOf(in *vrrpconf.Instance) announce.VMAC {
	return announce.VMAC{
		Name:   in.VMAC.On[in.Interface],
		Base:   in.Interface,
		IPv6:   in.Family == lvs.IPv6,
		IPVLAN: in.VMAC.Mode,
	}
}

// addIPVLANs implements use_ipvlan. It adds each interface and its address to static, because a
// BACKUP has them too. resources has an entry for each instance; as in keepalived, a VIP goes on the
// interface only if its dev says so. If try says that the host can't have the interface, its
// addresses go on the parent, which has the same MAC address.
//
// Adverts use the parent in any case. So the parent gets the address if unicast adverts are sent to
// it, or track_src_ip watches it.
func addIPVLANs(
	instances []vrrpconf.Instance,
	resources []announce.Resources,
	static *announce.Resources,
	try func(*announce.VMAC) error,
	log *slog.Logger,
) {
	for i := range instances {
		in := &instances[i]
		if !in.HasIPVLAN() {
			continue
		}

		link := ipvlanOf(in)
		err := errSharesParent
		if !hasVMACOn(resources, in.Interface) {
			err = try(&link)
		}

		device := link.Name
		metric := metricOn(link.Name, in.Routes)
		if err == nil {
			static.VMACs = append(static.VMACs, link)
		} else {
			device = in.Interface
			metric = 0
			log.Warn("can't create the interface of use_ipvlan: its addresses go on "+device,
				"instance", in.Name, "error", err)
		}

		for n := range resources[i].Addresses {
			if a := &resources[i].Addresses[n]; a.Device == link.Name {
				a.Device = device
				a.Metric = metric
				a.Extra = false
			}
		}

		if len(in.Peers) > 0 || in.TrackSource {
			device = in.Interface
			metric = 0
		}

		if in.VMAC.Addr.IsValid() {
			static.Addresses = append(static.Addresses, announce.Address{
				Prefix: in.VMAC.Addr,
				Device: device,
				Metric: metric,
				Static: true,
			})
		}
	}
}
