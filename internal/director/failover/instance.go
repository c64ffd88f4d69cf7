package failover

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/announce"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

// routersOf returns the settings of each virtual router, and what it holds as MASTER. local is the
// result of placeLocal.
func routersOf(
	c *config.Config, local map[string][]announce.Address,
) (instances []vrrp.Instance, resources []announce.Resources) {
	for i := range c.VRRP.Instances {
		in := &c.VRRP.Instances[i]
		res := resourcesOf(in, c)
		res.Addresses = append(res.Addresses, local[in.Name]...)

		instances = append(instances, instanceOf(in, c))
		resources = append(resources, res)
	}

	return instances, resources
}

// instanceOf converts a vrrp_instance to the settings of a virtual router. Except in strict mode,
// it makes a MASTER send one more advert before it yields to a higher priority. After a network
// partition, that advert shows the winner that there were two MASTERs, so the winner announces the
// VIPs again.
func instanceOf(in *vrrpconf.Instance, c *config.Config) vrrp.Instance {
	out := vrrp.Instance{
		Name:          in.Name,
		Interface:     in.Interface,
		IPv6:          in.Family == lvs.IPv6,
		Group:         in.Multicast,
		NoPseudo:      in.ChecksumAsV2,
		IgnoreAdverts: in.IgnoreAdverts,
		Untracked:     in.DontTrackDevice,
		TrackSource:   in.TrackSource,
		Settings: vrrp.Settings{
			Version:       in.Version,
			Priority:      in.Priority,
			StartMaster:   in.Master,
			Interval:      in.Advert,
			DownAdverts:   in.DownTimerAdverts,
			NoPreempt:     in.NoPreempt,
			PreemptDelay:  in.PreemptDelay,
			HigherSend:    in.HigherSend || !in.Strict,
			LowerNoAdvert: in.LowerNoAdvert,
			Source:        in.Source,
		},
		Expected: vrrp.Expected{VRID: uint8(in.VRID), CheckSource: in.CheckSource, SkipAddresses: in.SkipCheckAddr},
	}

	if len(in.Peers) > 0 && in.UnicastTTL > 0 {
		out.TTL = in.UnicastTTL
	}
	if in.HasVMAC() && !in.VMAC.Base {
		out.MAC = in.VirtualMAC()
	}

	for _, v := range in.VIPs {
		out.Addresses = append(out.Addresses, v.Prefix.Addr())
	}

	for _, p := range in.Peers {
		out.Peers = append(out.Peers, vrrp.Peer{Addr: p.Addr, MinTTL: p.MinTTL, MaxTTL: p.MaxTTL})
	}

	if in.Auth != nil {
		out.Auth = vrrp.AuthPass
		if in.Auth.AH {
			out.Auth = vrrp.AuthAH
		}
		copy(out.Password[:], in.Auth.Password)
	}

	for _, g := range c.VRRP.Groups {
		if slices.Contains(g.Members, in.Name) {
			out.SyncGroup = g.Name
		}
	}

	return out
}

// servicesAt returns the virtual services on a VIP. no_accept must let them through, because they
// may have a real server or a client on this host.
func servicesAt(c *config.Config, vip netip.Addr) []announce.Service {
	var all []announce.Service
	for i := range c.VirtualServers {
		v := &c.VirtualServers[i]
		for _, k := range v.Services {
			if k.Mark == 0 && k.Addr.Addr() == vip {
				all = append(all, announce.Service{
					Addr:       k.Addr,
					Protocol:   strings.ToLower(k.Protocol.String()),
					Restricted: v.Restricted,
					Allow:      v.AllowedAt(vip),
				})
			}
		}
	}

	return all
}

// resourcesOf returns the addresses, routes, rules and VMACs that a virtual router has while it is MASTER.
func resourcesOf(in *vrrpconf.Instance, c *config.Config) announce.Resources {
	res := announce.Resources{
		Name:     in.Name,
		NoAccept: in.NoAccept && in.Priority != vrrp.OwnerPriority,
		Lasts:    leaseOf(in),
		Timing: announce.Timing{
			Repeat:        in.GARP.Repeat,
			Delay:         in.GARP.Delay,
			Refresh:       in.GARP.Refresh,
			RefreshRepeat: in.GARP.RefreshRepeat,
			LowerRepeat:   in.GARP.LowerRepeat,
			LowerDelay:    in.GARP.LowerDelay,
			Extra:         in.GARP.ExtraInterface,
		},
	}

	for _, v := range slices.Concat(in.VIPs, in.Excluded) {
		a := addressOf(&v)
		if a.Device == "" {
			a.Device = in.Interface
		}

		if in.OnVMAC(&v) {
			a.Device = addVMAC(&res, in, a.Device)
			a.Metric = metricOn(a.Device, in.Routes)
		}

		onOtherInterface := v.Device != "" && v.Device != in.Interface
		movedToVMAC := a.Device != v.Device
		a.Extra = onOtherInterface && (in.GARP.ExtraAll || movedToVMAC)
		res.Addresses = append(res.Addresses, a)

		if res.NoAccept {
			res.Services = append(res.Services, servicesAt(c, v.Prefix.Addr())...)
		}
	}

	res.Routes = routesOf(in.Routes, in.Rules)
	return res
}
