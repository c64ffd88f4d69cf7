package failover

import (
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/announce"
)

// staticName names the resources that this host always holds: static_ipaddress, static_routes and
// static_rules. If another program removes them, they are restored.
const staticName = "static configuration"

func staticOf(v *vrrpconf.VRRP) announce.Resources {
	res := announce.Resources{Name: staticName, Static: true, Routes: routesOf(v.StaticRoutes, v.StaticRules)}
	for i := range v.StaticAddresses {
		a := addressOf(&v.StaticAddresses[i])
		a.Device = v.StaticDevice(&v.StaticAddresses[i])
		a.Static = true
		res.Addresses = append(res.Addresses, a)
	}

	return res
}

// setupErrors converts the failures of package announce to change the host's network, such as
// adding an address or a route, into entries of the status snapshot.
func setupErrors(problems []announce.Problem) (all []status.SetupError) {
	for _, p := range problems {
		if p.Owner == staticName {
			p.Owner = ""
		}
		all = append(all, status.SetupError{Instance: p.Owner, Since: p.Since, Error: p.Error})
	}

	return all
}

// addressOf converts a configured VIP to the address to add to the kernel.
func addressOf(v *vrrpconf.VIP) announce.Address {
	a := announce.Address{
		Prefix:    v.Prefix,
		Device:    v.Device,
		Label:     v.Label,
		Broadcast: v.BroadcastAddr(),
		Peer:      v.Peer,
		Scope:     v.Scope,
		NoTrack:   v.NoTrack,
	}

	if v.Home {
		a.Flags |= unix.IFA_F_HOMEADDRESS
	}
	if v.ManageTemp {
		a.Flags |= unix.IFA_F_MANAGETEMPADDR
	}
	if v.NoPrefixRoute {
		a.Flags |= unix.IFA_F_NOPREFIXROUTE
	}
	if v.AutoJoin {
		a.Flags |= unix.IFA_F_MCAUTOJOIN
	}

	if v.Preferred != nil && *v.Preferred >= 0 {
		a.Expires = true
		a.Preferred = *v.Preferred
	}

	return a
}

// rateLimitsOf returns the rate limits set by vrrp_garp_interval, vrrp_gna_interval and each garp_group.
func rateLimitsOf(v *vrrpconf.VRRP) []announce.RateLimit {
	all := []announce.RateLimit{{ARP: v.Defaults.GARPInterval, NA: v.Defaults.GNAInterval}}
	for _, g := range v.GARPGroups {
		if len(g.Interfaces) > 0 {
			all = append(all, announce.RateLimit{ARP: g.GARP, NA: g.GNA, Interfaces: g.Interfaces})
		}
	}

	return all
}
